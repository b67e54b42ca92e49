/**
 * Reads the program version, and environment variables that are not settings of a master. This file
 * is separate from process.ts, so that short commands need not load the configuration code.
 */
import { readFileSync } from "node:fs";

/** Undefined if systemd did not start this process. */
export function notifySocketPath(): string | undefined {
  return process.env["NOTIFY_SOCKET"];
}

/** `WatchdogSec` of the systemd unit in milliseconds, or 0 if there is no watchdog. */
export function watchdogMs(): number {
  const waitUs = Number(process.env["WATCHDOG_USEC"] ?? 0);
  return Number.isFinite(waitUs) ? waitUs / 1000 : 0;
}

/** Directory that systemd creates for the sockets of this service. */
export function runtimeDirectory(): string | undefined {
  const [first = ""] = (process.env["RUNTIME_DIRECTORY"] ?? "").split(":");
  return first === "" ? undefined : first;
}

/**
 * True if a new master must not start without `peers`, which the systemd unit enforces with this
 * variable.
 */
export function arePeersRequired(): boolean {
  return (process.env["QUIDDITCH_PEERS_REQUIRED"] ?? "") !== "";
}

/** Device and inode of the stream to the systemd journal. */
export function journalStream(): string | undefined {
  return process.env["JOURNAL_STREAM"];
}

/** Address of the Kubernetes API, with an empty host outside of pods. */
export function kubernetesService(): { readonly host: string; readonly port: string } {
  const { KUBERNETES_SERVICE_HOST: host = "", KUBERNETES_SERVICE_PORT: port = "" } = process.env;
  return { host, port };
}

/** Default values for flags of quidditch-admin. */
export function adminVariables(): Readonly<
  Record<"endpoint" | "ca" | "cert" | "key" | "token-file", string>
> {
  const of = (name: string): string => process.env[`QUIDDITCH_ADMIN_${name}`] ?? "";
  const files = { ca: of("CA"), cert: of("CERT"), key: of("KEY"), "token-file": of("TOKEN_FILE") };
  return { endpoint: of("ENDPOINT"), ...files };
}

export function programVersion(): string {
  // This relative path works from both src/ and dist/.
  const text = readFileSync(new URL("../../../package.json", import.meta.url), "utf8");
  return (JSON.parse(text) as { readonly version: string }).version;
}
