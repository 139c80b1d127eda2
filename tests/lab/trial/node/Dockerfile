FROM localhost/colonnade-test-node
WORKDIR /app
COPY server.js .
CMD ["node", "server.js"]
