// The tracker's overview in Express: a session in Valkey, and ten queries through a pool of node-postgres.
const { randomUUID } = require("node:crypto");
const express = require("express");
const Redis = require("ioredis");
const { Pool } = require("pg");

const queries = Object.values(require("./queries.json"));
const pool = new Pool({ connectionString: process.env.DATABASE_URL });
const cache = new Redis(process.env.REDIS_URL);
const app = express().use(express.urlencoded());

const query = async (text, ...values) => (await pool.query({ text, values, rowMode: "array" })).rows;
const userOf = (request) => cache.get(request.headers.cookie.match(/session=([\w-]+)/)[1]);
const escape = (value) => String(value).replace(/[&<>]/g, (char) => `&#${char.charCodeAt(0)};`);

app.get("/healthz", (request, response) => response.send("ok\n"));
app.get("/login", (request, response) => response.cookie("csrftoken", "unused").end());

app.post("/login", async (request, response) => {
  const [[user]] = await query("SELECT id FROM auth_user WHERE username = $1", request.body.username);
  const session = randomUUID();
  await cache.set(session, user);
  response.cookie("session", session).redirect("/");
});

app.post("/notes", async (request, response) => {
  const insert = "INSERT INTO tracker_note (author_id, text, written) VALUES ($1, $2, now())";
  await query(insert, await userOf(request), request.body.text);
  response.redirect("/");
});

app.get("/", async (request, response) => {
  if (!request.headers.cookie?.includes("session=")) return response.redirect("/login");
  const user = await userOf(request);
  const results = [];
  for (const text of queries) results.push(await query(text, user));
  const name = escape(results[0][0][0]);
  const cells = results.flat(2).map((cell) => `<td class="title">${escape(cell)}</td>`);
  const page = `<html>Signed in as ${name}.<h1>Tasks of ${name}</h1><table><tr>${cells.join("")}</tr></table></html>`;
  response.set("X-Queries", results.length).send(page);
});

app.listen(process.env.PORT, process.env.HOST);
