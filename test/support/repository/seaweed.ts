/** Runs SeaweedFS as an S3 server on loopback, with one bucket and fixed keys. */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

import { CreateBucketCommand } from "@aws-sdk/client-s3";

import { createS3Client } from "../../../src/node/library/stores/s3-client.js";
import { S3Store } from "../../../src/node/library/stores/s3-store.js";
import type { S3ClientOptions } from "../../../src/node/library/stores/store-options.js";
import { freePorts } from "../processes.js";

export interface Seaweed {
  readonly endpoint: string;
  readonly bucket: string;
  readonly keysFile: string;
  readonly accessKey: string;
  readonly secretKey: string;
  readonly options: S3ClientOptions;
  /** Flags of quidditch-node that configure the client `default`. */
  readonly nodeFlags: string[];
  stop(): Promise<void>;
}

const executable = globalThis.process.env["WEED"] ?? "";
export const hasSeaweed: boolean = executable !== "";
export const seaweedMissingReason = "needs SeaweedFS; WEED=/path/to/weed names it";

const bucket = "snapshots";
const accessKey = "QUIDDITCHTESTACCESSKEY";
const secretKey = "quidditch-test-secret-7f3a9c";
/** Each one gets two ports: for HTTP and for gRPC. */
const servers = ["s3", "master", "volume", "filer"];
const startMsMax = 90_000;

export async function startSeaweed(): Promise<Seaweed> {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-seaweed-"));
  const keysFile = join(folder, "keys");
  writeFileSync(keysFile, `aws_access_key_id=${accessKey}\naws_secret_access_key=${secretKey}\n`);
  const identity = { name: "test", credentials: [{ accessKey, secretKey }], actions: ["Admin"] };
  writeFileSync(join(folder, "s3.json"), JSON.stringify({ identities: [identity] }));
  const ports = await freePorts(2 * servers.length);
  const child = spawn(executable, serverArguments(folder, ports), {
    cwd: folder,
    env: { HOME: folder, TMPDIR: folder },
    stdio: ["ignore", "ignore", "pipe"],
  });
  let log = "";
  const record = (text: unknown): void => {
    log = (log + String(text)).slice(-4000);
  };
  child.on("error", record).stderr.on("data", record);
  const closed = new Promise((resolve) => child.on("close", resolve));
  const kill = (): boolean => child.kill("SIGKILL");
  process.on("exit", kill);
  const stop = async (): Promise<void> => {
    process.off("exit", kill);
    kill();
    await closed;
    rmSync(folder, { recursive: true, force: true });
    // No flag moves these sockets.
    for (const [at, server] of servers.entries()) {
      rmSync(`/tmp/seaweedfs-${server}-grpc-${ports[2 * at + 1]}.sock`, { force: true });
    }
  };
  const endpoint = `http://127.0.0.1:${ports[0]}`;
  const options = { endpoint, region: "us-east-1", isPathStyle: true, credentials: { keysFile } };
  const nodeFlags = [`--s3-endpoint=${endpoint}`, `--s3-keys-file=${keysFile}`];
  const deadline = AbortSignal.timeout(startMsMax);
  for (;;) {
    try {
      await prepareBucket(options, deadline);
      return { endpoint, bucket, keysFile, accessKey, secretKey, options, nodeFlags, stop };
    } catch (cause) {
      if (deadline.aborted || child.exitCode !== null) {
        await stop();
        throw new Error(`SeaweedFS has not started:\n${log}`, { cause });
      }
      await sleep(100);
    }
  }
}

function serverArguments(folder: string, ports: readonly number[]): string[] {
  const portFlags = servers
    .flatMap((server) => [`${server}.port`, `${server}.port.grpc`])
    .map((name, at) => `-${name}=${ports[at]}`);
  return [
    "-logtostderr",
    "server",
    `-dir=${folder}`,
    "-ip=127.0.0.1",
    "-ip.bind=127.0.0.1",
    ...portFlags,
    "-master.telemetry=false",
    // A single master needs no election.
    "-master.peers=none",
    "-master.volumeSizeLimitMB=1000",
    "-volume.max=100",
    "-volume.minFreeSpace=0",
    `-filer.localSocket=${folder}/filer.sock`,
    "-s3",
    `-s3.config=${folder}/s3.json`,
    `-s3.localSocket=${folder}/s3.sock`,
    "-s3.port.iceberg=0",
  ];
}

async function prepareBucket(options: S3ClientOptions, abortSignal: AbortSignal): Promise<void> {
  const target = { type: "s3", client: "default", bucket, basePath: "", options } as const;
  const keys = { accessKeyId: accessKey, secretAccessKey: secretKey };
  const client = createS3Client(target, { keys, ca: undefined });
  try {
    await client.send(new CreateBucketCommand({ Bucket: bucket }), { abortSignal });
  } catch (error) {
    if (!(error as Error).name.startsWith("BucketAlready")) throw error;
  } finally {
    client.destroy();
  }
  const store = new S3Store(target);
  // After the first write, the server delays all others until it has run for 15 s.
  await store.put("ready", Buffer.from("ready"), abortSignal);
  await store.put("ready", Buffer.from("ready"), abortSignal);
  await store.delete("ready", abortSignal);
}
