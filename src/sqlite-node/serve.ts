/** Runs a node as a daemon: its log, signals, messages to systemd and exit status. */
import { notifySocketPath, journalStream, watchdogMs } from "../config/environment.js";
import { die, endCleanly } from "../host/exit.js";
import { journalPrefix } from "../host/line-writer.js";
import { createLogger } from "../host/logger.js";
import { createNotifier } from "../host/notify.js";
import * as signals from "../host/signals.js";
import type { LoadedConfig } from "./config/node-config.js";
import { startQuidditchNode } from "./node.js";

export async function serve({ config, warnings, configFile }: LoadedConfig): Promise<never> {
  const { nodeId, version } = config.node;
  const log = createLogger(config.logLevel, nodeId, journalPrefix(journalStream()));
  const onFatal = (thrown: unknown): never => die(log, thrown);
  signals.listenForBugs(onFatal);
  signals.listenForWarnings((error) => {
    log.debug({ event: "node-warning", error }, "Node.js has a warning");
  });
  signals.ignoreSignals(() => undefined);
  const stopSignal = new Promise<string>((resolve) => signals.listenForStop(resolve));
  for (const { event, origin, text } of warnings) log.warn({ event, origin }, text);
  const notifier = createNotifier({
    socketPath: notifySocketPath(),
    watchdogMs: watchdogMs(),
    onError: (reason) => {
      log.warn({ event: "notify-failed", reason }, "cannot send a message to systemd");
    },
  });
  const starting = startQuidditchNode(config, { log, onFatal }).catch(onFatal);
  signals.listenForReload(() => {
    starting.then((node) => node.reloadCertificates()).catch(onFatal);
  });
  const node = await starting;
  const { address, httpPort } = node;
  log.info({ event: "started", version, address, httpPort, configFile }, "The node has started");
  await notifier.ready();
  log.info({ event: "stopping", signal: await stopSignal }, "The node is stopping");
  await notifier.stopping();
  await node.stop().catch(onFatal);
  log.info({ event: "stopped" }, "The node has stopped");
  return endCleanly(log);
}
