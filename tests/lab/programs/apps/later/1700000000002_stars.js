export const up = (pgm) => pgm.addColumns("notes", { stars: { type: "integer", default: 0 } });
