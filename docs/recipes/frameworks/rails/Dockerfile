FROM docker.io/library/debian:trixie-slim
RUN apt-get update && apt-get install -y --no-install-recommends rails ruby-pg puma ruby-bundler tzdata
WORKDIR /app
COPY . .
ENV RAILS_ENV=production
RUN bundle install --local
CMD ["bin/rails", "server", "--binding", "0.0.0.0"]
