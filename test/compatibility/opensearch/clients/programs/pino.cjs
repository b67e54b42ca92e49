/** Logs its arguments with pino. */
const pino = require("pino");
const pinoOpenSearch = require("pino-opensearch");

const stream = pinoOpenSearch({ node: process.env.NODE_URL });
const logger = pino(stream);
for (const message of process.argv.slice(2)) logger.info({ service: "shop" }, message);
stream.end();
