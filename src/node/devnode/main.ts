/**
 * The program quidditch-devnode. It runs one data node or several (a fleet), writes the log to
 * stderr, and one line with the address of each node to stdout.
 */
import { exitCode, FatalError } from "../../common/base/errors.js";
import type { Logger } from "../../common/base/log.js";
import { createLineLogger } from "../../common/host/logger.js";
import { openNodeSecurity } from "../library/network/node-tls.js";
import { Fleet } from "./fleet.js";
import { type DevNodeHandle, startDevNode } from "./node.js";
import { type Invocation, parseCommandLine, usage } from "./options.js";

async function main(args: readonly string[]): Promise<void> {
  const invocation = parseCommandLine(args);
  if (invocation.kind === "help") {
    process.stdout.write(`${usage}\n`);
    return;
  }
  // If a reader of the output disappears, the node continues without a log.
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);
  // Writes at once, because an injected crash leaves no time to flush.
  const logger = createLineLogger(
    { level: invocation.logLevel, prefix: () => "" },
    {
      write: (line) => {
        process.stderr.write(line);
      },
      flush: () => true,
      droppedCount: 0,
    },
  );
  const running = await start(invocation, logger);
  for (const node of running.nodes) {
    process.stdout.write(`${node.nodeId} listens on ${node.address}\n`);
  }
  const stop = (signal: NodeJS.Signals): void => {
    logger.info({ event: "stopping", signal }, "The process is stopping");
    running.stop().then(() => process.exit(exitCode.clean), fail);
  };
  process.once("SIGTERM", stop);
  process.once("SIGINT", stop);
}

/**
 * An injected crash (faults.ts) kills the process if it runs a single node. In a fleet, it ends
 * only the affected node.
 */
async function start(
  invocation: Exclude<Invocation, { kind: "help" }>,
  logger: Logger,
): Promise<{ readonly nodes: readonly DevNodeHandle[]; stop(): Promise<void> }> {
  const { options } = invocation;
  const nodeId = invocation.kind === "fleet" ? undefined : options.nodeId;
  const deps = {
    logger,
    onFatal: fail,
    ...(options.tls && { security: await openNodeSecurity(options.tls, nodeId, logger) }),
  };
  if (invocation.kind === "fleet") return await Fleet.start(options, invocation.fleet, deps);
  const crash = (): void => {
    process.kill(process.pid, "SIGKILL");
  };
  const node = await startDevNode(options, { ...deps, crash });
  return { nodes: [node], stop: () => node.stop() };
}

function fail(error: unknown): void {
  if (error instanceof FatalError) {
    const help = error.exit === exitCode.usage ? "; see 'quidditch-devnode --help'" : "";
    process.stderr.write(`quidditch-devnode: ${error.message}${help}\n`);
    process.exit(error.exit);
  }
  process.stderr.write(
    `quidditch-devnode: ${error instanceof Error ? error.stack : String(error)}\n`,
  );
  process.exit(exitCode.bug);
}

main(process.argv.slice(2)).catch(fail);
