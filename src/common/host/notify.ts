/**
 * Reports the state of the service to systemd. Node.js cannot write to the datagram socket of
 * systemd, so the program `systemd-notify` sends each message. The unit therefore has
 * `NotifyAccess=all`.
 *
 * Before version 246, systemd ignores a message if its sender exits too early, and the sender does
 * not notice. So the notifier repeats `READY=1` until the service stops: systemd needs one of these
 * messages, and ignores the others.
 */
import { execFile } from "node:child_process";

/** Each method resolves after its first message to systemd was sent or has failed. */
export interface Notifier {
  /** Reports that the master serves its ports, and starts the heartbeats for systemd's watchdog. */
  ready(): Promise<void>;
  stopping(): Promise<void>;
}

export interface NotifierOptions {
  /** Undefined if systemd did not start this process, in which case no messages are sent. */
  readonly socketPath: string | undefined;
  /** Time without a heartbeat after which systemd restarts the service. 0: never. */
  readonly watchdogMs: number;
  readonly onError: (reason: string) => void;
  /** Replaces `systemd-notify` in tests. */
  readonly program?: string;
}

const sendTimeoutMs = 5000;
/** Number of heartbeats per `watchdogMs`, of which systemd must receive at least one. */
const heartbeatsCount = 8;
/** The first repetitions of `READY=1` are early, because `systemctl start` waits for one. */
const earlyRepeatsMs = [500, 2000, 5000];
/** Interval of further repetitions, if systemd expects no heartbeats. */
const repeatMs = 15_000;

export function createNotifier(options: NotifierOptions): Notifier {
  const { socketPath, watchdogMs, onError, program = "systemd-notify" } = options;
  const timers: NodeJS.Timeout[] = [];
  const send = (...assignments: readonly string[]): Promise<void> => {
    if (socketPath === undefined || socketPath === "") return Promise.resolve();
    const env = { NOTIFY_SOCKET: socketPath, PATH: "/usr/bin:/bin" };
    return new Promise((resolve) => {
      execFile(program, assignments, { env, timeout: sendTimeoutMs }, (error) => {
        if (error !== null) onError(error.message);
        resolve();
      });
    });
  };
  return {
    ready: () => {
      // These timers belong to the main thread, so the heartbeats stop if it hangs.
      const sendHeartbeat = (): void => {
        send("READY=1", "WATCHDOG=1").catch(onError);
      };
      const intervalMs = watchdogMs > 0 ? watchdogMs / heartbeatsCount : repeatMs;
      timers.push(setInterval(sendHeartbeat, intervalMs).unref());
      for (const delayMs of earlyRepeatsMs) timers.push(setTimeout(sendHeartbeat, delayMs).unref());
      return send("READY=1");
    },
    stopping: () => {
      for (const timer of timers) clearTimeout(timer);
      return send("STOPPING=1");
    },
  };
}
