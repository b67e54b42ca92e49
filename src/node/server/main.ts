/** Entry point of the program quidditch-node. */
import { errorText, exitCode, FatalError } from "../../common/base/errors.js";
import { journalStream, programVersion } from "../../common/config/environment.js";
import { processSources } from "../../common/config/process.js";
import { isWildcard } from "../../common/config/values.js";
import { probeHealth } from "../../common/host/health-probe.js";
import { descriptorTarget, journalPrefix, LineWriter } from "../../common/host/line-writer.js";
import { readClientFiles } from "../library/stores/client-files.js";
import { parseTlsFiles, readTexts } from "../../common/security/tls/tls-files.js";
import { type LoadedConfig, loadNodeConfig, usageText } from "./config/node-config.js";
import { healthTimeoutMs } from "./limits.js";

main().catch((thrown: unknown) => {
  const isExpected = thrown instanceof FatalError;
  complain(
    thrown instanceof Error && !isExpected ? String(thrown.stack) : (thrown as Error).message,
  );
  process.exit(isExpected ? thrown.exit : exitCode.bug);
});

async function main(): Promise<void> {
  const loaded = loadNodeConfig(processSources(), programVersion());
  switch (loaded.command) {
    case "help":
      print(usageText);
      return;
    case "version":
      print(`quidditch-node ${programVersion()} (node ${process.version})`);
      return;
    case "health":
      process.exit(await health(loaded));
      return;
    case "check":
      await check(loaded);
      return;
    case "serve": {
      const { serve } = await import("./serve.js");
      await serve(loaded);
    }
  }
}

async function health({ config: { http, node } }: LoadedConfig): Promise<number> {
  const host = isWildcard(http.host) ? "localhost" : http.host;
  const target = { http: { host, port: http.port }, tls: node.tls, timeoutMs: healthTimeoutMs };
  const problem = await probeHealth(target, "node");
  print(problem ?? "ready");
  return problem === undefined ? exitCode.clean : 1;
}

/** Prints the effective settings in the format of a configuration file. */
async function check({ config, settings, warnings, configFile }: LoadedConfig): Promise<void> {
  print(`# configuration file: ${configFile ?? "none"}`);
  for (const { key, value, origin } of settings)
    print(`${`${key}: ${value}`.padEnd(44)} # ${origin}`);
  for (const { origin, text } of warnings) complain(`warning: ${origin}: ${text}`);
  const { tls, repositories } = config.node;
  if (tls !== undefined) parseTlsFiles(tls, await readTexts(tls));
  try {
    for (const [name, client] of repositories?.s3Clients ?? []) readClientFiles(name, client);
  } catch (error) {
    throw new FatalError(exitCode.config, errorText(error));
  }
}

function print(line: string): void {
  new LineWriter(descriptorTarget(1)).write(`${line}\n`);
}

function complain(message: string): void {
  const prefix = journalPrefix(journalStream())("error");
  new LineWriter(descriptorTarget(2)).write(
    `quidditch-node: ${message}\n`.replace(/^(?=.)/gm, prefix),
  );
}
