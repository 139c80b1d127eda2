class Note < ActiveRecord::Migration[6.1]
  def change
    add_column :entries, :note, :text
  end
end
