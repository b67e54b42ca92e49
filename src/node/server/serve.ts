/** Runs a node as a daemon: its log, signals, messages to systemd and exit status. */
import { setTimeout as sleep } from "node:timers/promises";

import { exitCode, FatalError } from "../../common/base/errors.js";
import { notifySocketPath, journalStream, watchdogMs } from "../../common/config/environment.js";
import { die, endAtOnce, endCleanly } from "../../common/host/exit.js";
import { journalPrefix } from "../../common/host/line-writer.js";
import { createLogger } from "../../common/host/logger.js";
import { createNotifier } from "../../common/host/notify.js";
import * as signals from "../../common/host/signals.js";
import type { LoadedConfig } from "./config/node-config.js";
import { garbageCheckMs, stopMsMax } from "./limits.js";
import { startQuidditchNode } from "./node.js";
import { ownSizing, useResources } from "./sizing.js";
import { collectAfterStart, limitMainGarbage } from "./sqlite/garbage.js";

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
  stopSignal.then(() => exitUnlessStopped(onFatal)).catch(onFatal);
  for (const { event, origin, text } of warnings) log.warn({ event, origin }, text);
  const notifier = createNotifier({
    socketPath: notifySocketPath(),
    watchdogMs: watchdogMs(),
    onError: (reason) => {
      log.warn({ event: "notify-failed", reason }, "cannot send a message to systemd");
    },
  });
  useResources(config.resources);
  const starting = startQuidditchNode(config, { log, onFatal }).catch(onFatal);
  signals.listenForReload(() => {
    starting.then((node) => node.reloadCertificates()).catch(onFatal);
  });
  setInterval(limitMainGarbage, garbageCheckMs).unref();
  const node = await starting;
  collectAfterStart();
  const { address, httpPort } = node;
  const { memoryBytes, threadsCount: threads, pools } = ownSizing();
  const sizes = { memoryBytes, threads, pools };
  log.info(
    { event: "started", version, address, httpPort, configFile, ...sizes },
    "The node has started",
  );
  await notifier.ready();
  log.info({ event: "stopping", signal: await stopSignal }, "The node is stopping");
  await notifier.stopping();
  await node.stop().catch(onFatal);
  log.info({ event: "stopped" }, "The node has stopped");
  // A thread can still wait for a hanging disk, and an ordinary exit would wait for that thread.
  if (!node.hasHangingCalls()) return endCleanly(log);
  log.flush();
  return endAtOnce(exitCode.clean);
}

/** The start and the stop of a node both use the disk, which can hang. */
async function exitUnlessStopped(onFatal: (thrown: unknown) => never): Promise<void> {
  await sleep(stopMsMax);
  const text = `the node has not stopped within ${stopMsMax / 1000} s; check if its disk hangs`;
  onFatal(new FatalError(exitCode.temporary, text));
}
