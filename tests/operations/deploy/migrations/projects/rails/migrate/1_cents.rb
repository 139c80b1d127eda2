class Cents < ActiveRecord::Migration[6.1]
  disable_ddl_transaction!

  class Price < ActiveRecord::Base; end

  def up
    Price.in_batches(of: 10) { |batch| Price.transaction { batch.update_all("amount = amount * 100") } }
  end
end
