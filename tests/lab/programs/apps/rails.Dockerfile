# What Rails' own generators write. The first two lines are those of the recipe, so that both share their layer.
FROM docker.io/library/debian:trixie-slim AS generate
RUN apt-get update && apt-get install -y --no-install-recommends rails ruby-pg puma ruby-bundler tzdata
RUN rails new /shop --api -d postgresql --minimal --skip-bundle --skip-git --skip-docker --skip-test --skip-rubocop --skip-brakeman --skip-ci
WORKDIR /shop
RUN sed -i '/tzinfo-data\|"debug"/d' Gemfile && bundle install --local && bin/rails generate scaffold note text:string
RUN mv db/migrate/*_create_notes.rb db/migrate/20000101000000_create_notes.rb
FROM scratch
COPY --from=generate /shop /
