/** Runs `quidditch-admin status` in this process against a local gRPC port. Drops stderr. */
import { VirtualClock } from "../virtual-clock.js";
import { runAdminCommand } from "./run-admin-command.js";
import { RecordedTerminal } from "./recorded-terminal.js";

export async function runStatus(
  port: number,
  flags = "", // Separated by spaces.
): Promise<{ readonly text: string; readonly exit: number }> {
  const line = `status --endpoint 127.0.0.1:${String(port)} ${flags}`;
  const terminal = new RecordedTerminal();
  const options = { clock: VirtualClock.skippingWaits(), terminal };
  const exit = await terminal.exitOf(runAdminCommand(line.trim().split(" "), options));
  return { text: terminal.stdout.join("\n"), exit };
}
