import express from "express";
import pg from "pg";

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
pool.on("error", console.error);

express()
  .use(express.json())
  .get("/healthz", (request, response) => response.json({}))
  .post("/notes", async (request, response) => {
    const { rows } = await pool.query("INSERT INTO notes (text) VALUES ($1) RETURNING id", [request.body.text]);
    response.status(201).json(rows[0]);
  })
  .get("/notes/:id", async (request, response) => {
    const { rows } = await pool.query("SELECT * FROM notes WHERE id = $1", [request.params.id]);
    response.json(rows[0]);
  })
  .listen(process.env.PORT);
