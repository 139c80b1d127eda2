// An app with the fault that the variable FAULT names, or with none.
const { execFileSync } = require("child_process");
const fs = require("fs");
const http = require("http");
const net = require("net");

const faults = {
  write: () => fs.mkdirSync("exports/2026", { recursive: true }),
  program: () => execFileSync("ffmpeg"),
  cache: () => net.connect(6379, "redis").on("error", () => {}),
};

http
  .createServer((request, response) => {
    try {
      if (request.url === "/") faults[process.env.FAULT]?.();
    } catch (error) {
      console.error(error);
      response.statusCode = 500;
    }
    response.end("ok");
  })
  .listen(process.env.FAULT === "port" ? 3000 : process.env.PORT);
