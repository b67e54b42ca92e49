/** Logs its arguments with winston. If DATA_STREAM is set, winston uses its default stream. */
const winston = require("winston");
const { OpensearchTransport } = require("winston-opensearch");

const transport = new OpensearchTransport({
  clientOpts: { node: process.env.NODE_URL },
  dataStream: "DATA_STREAM" in process.env,
});
// The transport would otherwise retry silently.
transport.on("warning", (error) => {
  console.error(error);
  process.exit(1);
});
const logger = winston.createLogger({ transports: [transport] });
for (const message of process.argv.slice(2)) logger.info(message, { service: "shop" });
