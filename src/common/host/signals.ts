/** Listeners for signals, unhandled errors and warnings of the process. */

type ListenerSource = Pick<NodeJS.EventEmitter, "on" | "off">;

export type StopSignal = "SIGTERM" | "SIGINT" | "SIGQUIT";

const stopSignals: readonly StopSignal[] = ["SIGTERM", "SIGINT", "SIGQUIT"];

/**
 * Signals that this process ignores, because operators may send them out of habit, for example to
 * make a service reopen its log. By default, they would end this process or open its debugger.
 */
const harmlessSignals = ["SIGUSR1", "SIGUSR2", "SIGALRM"] as const;

/**
 * Calls `onStop` for the first stop signal. Later stop signals are ignored: Ctrl-C often arrives
 * twice, from the terminal and from a parent process.
 *
 * @returns a function that removes the listeners.
 */
export function listenForStop(
  onStop: (signal: StopSignal) => void,
  source: ListenerSource = process,
): () => void {
  let stopped = false;
  const listener = (signal: StopSignal): void => {
    if (stopped) return;
    stopped = true;
    onStop(signal);
  };
  for (const signal of stopSignals) source.on(signal, listener);
  return () => {
    for (const signal of stopSignals) source.off(signal, listener);
  };
}

export function listenForReload(
  onReload: () => void,
  source: Pick<ListenerSource, "on"> = process,
): void {
  source.on("SIGHUP", onReload);
}

export function ignoreSignals(
  onSignal: (signal: string) => void,
  source: Pick<ListenerSource, "on"> = process,
): void {
  for (const signal of harmlessSignals) source.on(signal, onSignal);
}

/** Passes the warnings of Node.js to `onWarning` instead of printing them on standard error. */
export function listenForWarnings(
  onWarning: (warning: Error) => void,
  source: Pick<NodeJS.EventEmitter, "on" | "removeAllListeners"> = process,
): void {
  source.removeAllListeners("warning");
  source.on("warning", onWarning);
}

export function listenForBugs(
  onBug: (thrown: unknown) => void,
  source: ListenerSource = process,
): () => void {
  source.on("uncaughtException", onBug);
  source.on("unhandledRejection", onBug);
  return () => {
    source.off("uncaughtException", onBug);
    source.off("unhandledRejection", onBug);
  };
}
