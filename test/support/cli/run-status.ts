/** Runs `quidditch-admin status` in this process against a local gRPC port. Drops stderr. */
import { FatalError, exitCode } from "../../../src/base/errors.js";
import { VirtualClock } from "../virtual-clock.js";
import { runAdminCommand } from "./run-admin-command.js";
import { RecordedTerminal } from "./recorded-terminal.js";

export async function runStatus(
  port: number,
  flags = "",
): Promise<{ readonly text: string; readonly exit: number }> {
  const line = `status --endpoint 127.0.0.1:${String(port)} ${flags}`;
  const terminal = new RecordedTerminal();
  let exit: number = exitCode.clean;
  try {
    await runAdminCommand(line.trim().split(" "), {
      clock: VirtualClock.skippingWaits(),
      terminal,
    });
  } catch (thrown) {
    if (!(thrown instanceof FatalError)) throw thrown;
    exit = thrown.exit;
  }
  return { text: terminal.stdout.join("\n"), exit };
}
