/**
 * Entry point of the program quidditch-master. Each subcommand imports only the code that it needs.
 */
import { exitCode, FatalError } from "../common/base/errors.js";
import type { Invocation } from "../common/config/model.js";
import { journalStream, programVersion } from "../common/config/environment.js";
import { loadProcessConfig } from "../common/config/process.js";
import { descriptorTarget, journalPrefix, LineWriter } from "../common/host/line-writer.js";
import { systemClock } from "../common/host/system-clock.js";

main().catch((thrown: unknown) => {
  complain(thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown));
  process.exit(exitCode.bug);
});

async function main(): Promise<void> {
  let invocation: Invocation;
  try {
    invocation = loadProcessConfig();
  } catch (thrown) {
    if (!(thrown instanceof FatalError)) throw thrown;
    complain(thrown.message);
    process.exit(thrown.exit);
  }
  switch (invocation.kind) {
    case "help":
      writeStdout(`${invocation.text}\n`);
      return;
    case "version":
      writeStdout(`quidditch-master ${programVersion()} (node ${process.version})\n`);
      return;
    case "health": {
      const { probeHealth } = await import("../common/host/health-probe.js");
      const problem = await probeHealth(invocation.target);
      writeStdout(`${problem ?? "ready"}\n`);
      process.exit(problem === undefined ? exitCode.clean : 1);
      return;
    }
    case "check":
      process.exit(await check(invocation));
      return;
    case "serve": {
      const { serve } = await import("./daemon/serve.js");
      await serve(invocation);
    }
  }
}

/** Prints the effective settings in the format of a configuration file, then any problems. */
async function check(checked: Checked): Promise<number> {
  const { config, settings, warnings, configFile, mistakes } = checked;
  const lines = settings.map(({ key, value, origin }) => {
    return `${`${key}: ${value}`.padEnd(44)} # ${origin}\n`;
  });
  writeStdout(`# configuration file: ${configFile ?? "none"}\n${lines.join("")}`);
  const { checkTlsFiles } = await import("./daemon/daemon-tls.js");
  const files = await checkTlsFiles(config, systemClock.wallMs());
  for (const { origin, text } of warnings) complain(`warning: ${origin}: ${text}`);
  for (const text of files.warnings) complain(`warning: ${text}`);
  const all = [...mistakes, ...files.mistakes];
  if (all.length > 0) {
    complain(all.join("\n"));
    return exitCode.config;
  }
  const { detectMode } = await import("./daemon/mode.js");
  const { mode, why, warning } = await detectMode(checked);
  if (mode !== "refused") {
    if (warning !== undefined) complain(`warning: ${warning}`);
    writeStdout(`# control plane: ${mode}, because ${why}\n`);
    return exitCode.clean;
  }
  complain(why);
  return exitCode.config;
}
type Checked = Extract<Invocation, { kind: "check" }>;

/** Does not throw if stdout is closed, so that the exit status stays correct. */
function writeStdout(text: string): void {
  new LineWriter(descriptorTarget(1)).write(text);
}

/** Writes to stderr, with the name of the program and the priority for the systemd journal. */
function complain(message: string): void {
  const prefix = journalPrefix(journalStream())("error");
  const text = `quidditch-master: ${message}\n`.replace(/^(?=.)/gm, prefix);
  new LineWriter(descriptorTarget(2)).write(text);
}
