FROM docker.io/library/node:20-slim
WORKDIR /app
COPY package*.json ./
RUN npm install --omit=dev && npm cache clean --force
COPY . .
CMD ["node", "server.js"]
