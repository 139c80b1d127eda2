FROM docker.io/library/debian:trixie-slim AS packages
RUN apt-get update && apt-get install -y --no-install-recommends nodejs npm
WORKDIR /app
COPY package*.json ./
RUN npm install --omit=dev

FROM docker.io/library/debian:trixie-slim
RUN apt-get update && apt-get install -y --no-install-recommends nodejs
WORKDIR /app
COPY --from=packages /app/node_modules node_modules
COPY . .
CMD ["node", "server.js"]
