/** Generates the log of a small shop. Its payments on one host fail after a deployment. */
import { createRandom, type Random } from "../../common/base/random.js";

export const logIndex = "demo-logs";
export const logLinesCount = 4000;

const spanMs = 58 * 60_000;
/** Times before the last line. */
const incident = { startMs: 14 * 60_000, endMs: 6 * 60_000 };
const brokenHost = "web-7";
const services = {
  catalog: ["GET /products", "GET /products/search"],
  checkout: ["POST /cart", "POST /orders"],
  account: ["GET /profile", "POST /login"],
} as const;
const stackTrace = [
  "PoolTimeoutError: no connection to the payment database after 5000 ms",
  "    at Pool.acquire (/srv/checkout/pool.js:88:13)",
  "    at async chargeOrder (/srv/checkout/payments.js:41:20)",
].join("\n");

export interface LogLine {
  readonly "@timestamp": string;
  readonly level: string;
  readonly message: string;
  readonly host: { readonly name: string };
  readonly service: { readonly name: string; readonly version: string };
  readonly status?: number;
}

/** Returns lines of the hour before `endMs`. */
export function logLines(endMs: number): LogLine[] {
  const random = createRandom(1);
  const deployment = {
    ...broken(endMs - incident.startMs - 5000),
    level: "info",
    message: "deployed checkout 2.4.0, with pool_size=1",
  };
  const failures = Array.from({ length: logLinesCount / 8 }, () => {
    const agoMs = incident.endMs + random.below(incident.startMs - incident.endMs);
    const order = `payment failed for order ${10_000 + random.below(90_000)}`;
    const message =
      random.below(8) === 0 ? `${order}\n${stackTrace}` : `${order}: timeout after 5000 ms`;
    return { ...broken(endMs - agoMs), level: "error", message, status: 503 };
  });
  const usual = Array.from({ length: logLinesCount - failures.length - 1 }, () =>
    request(endMs - random.below(spanMs), random),
  );
  return [deployment, ...failures, ...usual];
}

function broken(atMs: number): Pick<LogLine, "@timestamp" | "host" | "service"> {
  return {
    "@timestamp": new Date(atMs).toISOString(),
    host: { name: brokenHost },
    service: { name: "checkout", version: "2.4.0" },
  };
}

function request(atMs: number, random: Random): LogLine {
  const [name, routes] = Object.entries(services)[random.below(3)] ?? ["", []];
  const roll = random.below(100);
  const [level, status] = roll === 0 ? ["error", 500] : roll < 5 ? ["warn", 404] : ["info", 200];
  return {
    "@timestamp": new Date(atMs).toISOString(),
    level,
    message: `${routes[random.below(2)] ?? ""} returned ${status} in ${5 + random.below(120)} ms`,
    host: { name: `web-${1 + random.below(12)}` },
    service: { name, version: "2.3.1" },
    status,
  };
}
