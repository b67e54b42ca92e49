/**
 * The last step of the build: runs each program once, to fill the V8 code cache for later starts
 * (keep-code.cjs). The arguments are the directory with the built programs and the V8 flags of the
 * master. If no master can run, the build is still valid, but starts are slower.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";

const [target, ...masterFlags] = process.argv.slice(2);
if (target === undefined) throw new Error("usage: node src/tools/launcher/rehearse.mjs FOLDER");
const keepCode = join(import.meta.dirname, "keep-code.cjs");
const folder = mkdtempSync(join(tmpdir(), "quidditch-build-"));
try {
  await rehearse();
} finally {
  rmSync(folder, { recursive: true, force: true });
}

async function rehearse() {
  const [raft_port, grpc_port, http_port] = await freePorts(3);
  const config = { bind_addr: "127.0.0.1", data_dir: join(folder, "data") };
  const path = join(folder, "master.json");
  writeFileSync(path, JSON.stringify({ ...config, raft_port, grpc_port, http_port }));
  await once(run("devnode/main.js", ["--help"]), "exit");
  const master = run("main.js", ["--config", path], masterFlags);
  const ended = once(master, "exit");
  for await (const line of createInterface(master.stderr)) {
    if (!line.includes('"event":"started"')) continue;
    await once(run("cli/main.js", ["status", "--endpoint", `127.0.0.1:${grpc_port}`]), "exit");
    master.kill("SIGTERM");
    break;
  }
  await ended;
}

/**
 * Runs a program without the environment variables of this process, because the program could read
 * them as settings.
 */
function run(program, args, v8Flags = []) {
  const options = [...v8Flags, "--require", keepCode];
  return spawn(process.execPath, [...options, join(target, program), ...args], {
    env: {},
    stdio: ["ignore", "ignore", "pipe"],
    timeout: 60_000,
  });
}

async function freePorts(count) {
  const servers = Array.from({ length: count }, () => createServer().listen(0, "127.0.0.1"));
  await Promise.all(servers.map((server) => once(server, "listening")));
  const ports = servers.map((server) => server.address().port);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return ports;
}
