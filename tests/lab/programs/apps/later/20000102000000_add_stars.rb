class AddStars < ActiveRecord::Migration[7.2]
  disable_ddl_transaction!

  def change
    add_column :notes, :stars, :integer, default: 0
    add_index :notes, :stars, algorithm: :concurrently
  end
end
