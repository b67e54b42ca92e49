/**
 * Loads the configuration from the real arguments, environment and files of this process, and
 * locates the local admin socket. Only this file and environment.ts read environment variables.
 */
import { accessSync, constants, readFileSync, statSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";

import { FatalError } from "../base/errors.js";
import { runtimeDirectory } from "./environment.js";
import { fileSizeBytesMax } from "./limits.js";
import { type ConfigSources, loadConfig } from "./load.js";
import type { Invocation } from "./model.js";
import { decodeText } from "./values.js";

export function loadProcessConfig(argv: readonly string[] = process.argv.slice(2)): Invocation {
  return loadConfig(processSources(argv));
}

export function processSources(argv: readonly string[] = process.argv.slice(2)): ConfigSources {
  return { argv, env: process.env, readFile: readFileIfPresent, mayEnter, hostname: hostname() };
}

/** Reads the configuration of the master on this machine. `dataDir` is empty if that fails. */
export function localMasterConfig(): { readonly dataDir: string; readonly nodeId: string } {
  try {
    const read = loadProcessConfig(["config", "check"]);
    if (read.kind === "check") return read.config;
  } catch (thrown) {
    // For example, this user may not read the file.
    if (!(thrown instanceof FatalError)) throw thrown;
  }
  return { dataDir: "", nodeId: hostname() };
}

/** Returns the possible absolute paths of the local admin socket, in the order that clients try. */
export function localSockets(): readonly string[] {
  const { dataDir } = localMasterConfig();
  const directories = [runtimeDirectory() ?? systemdDirectory, systemdDirectory, dataDir];
  const paths = new Set(directories.map((directory) => join(directory, socketName)));
  return [...paths].filter((candidate) => candidate.startsWith("/"));
}

function readFileIfPresent(path: string): string | undefined {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return undefined;
  if (!stats.isFile()) throw new Error("it is not a file");
  if (stats.size > fileSizeBytesMax) {
    throw new Error(`it is ${stats.size} bytes long; the maximum is ${fileSizeBytesMax}`);
  }
  return decodeText(readFileSync(path));
}

function mayEnter(folder: string): boolean {
  try {
    accessSync(folder, constants.X_OK);
    return true;
  } catch (error) {
    return !(error instanceof Error && "code" in error && error.code === "EACCES");
  }
}

const socketName = "admin.sock";

const systemdDirectory = "/run/quidditch";

export function localSocketOf(dataDir: string, runtimeDirectory: string | undefined): string {
  return join(runtimeDirectory ?? dataDir, socketName);
}
