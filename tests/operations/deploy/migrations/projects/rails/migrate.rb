# What `rails db:migrate` runs. Debian 12 has Rails 6.1, and Debian 13 has 7.2.
require "active_record"

ActiveRecord::Base.establish_connection(adapter: "postgresql", database: "web")
ActiveRecord::Migrator.migrations_paths = ["migrate"]
owner = ActiveRecord.version.to_s < "7.2" ? ActiveRecord::Base.connection : ActiveRecord::Base.connection_pool
owner.migration_context.migrate
