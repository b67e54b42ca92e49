/** A folder or a bucket for real data nodes, which a test can damage, block and repair. */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import { createServer, request as sendRequest } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { folderStore } from "../../../src/node/library/stores/folder-store.js";
import { S3Store } from "../../../src/node/library/stores/s3-store.js";
import type { ObjectStore } from "../../../src/common/repository/object-store.js";
import { startSeaweed } from "./seaweed.js";

export type StorageFault = "hangs" | "rejects writes";

export interface BreakableStorage {
  readonly nodeFlags: readonly string[];
  /** Returns the body of `PUT /_snapshot/{repository}`. */
  registration(repository: string): object;
  objectsOf(repository: string): ObjectStore;
  /** Returns the function that ends the fault. */
  fail(repository: string, fault: StorageFault): () => void;
  close(): Promise<void>;
}

export function breakableFolder(): Promise<BreakableStorage> {
  const root = fs.mkdtempSync(join(tmpdir(), "quidditch-repositories-"));
  return Promise.resolve({
    nodeFlags: ["--path-repo", root],
    registration: (location) => ({ type: "fs", settings: { location } }),
    objectsOf: (repository) => folderStore({ type: "fs", root, path: join(root, repository) }),
    fail: (repository, fault) => {
      const [cluster = ""] = fs.readdirSync(join(root, repository));
      const folder = join(root, repository, cluster);
      return fault === "hangs" ? blockReads(join(folder, "format"), root) : blockUploads(folder);
    },
    close: () => fs.promises.rm(root, { recursive: true, force: true }),
  });
}

/** Reading a named pipe blocks in the kernel, like a lost file server. */
function blockReads(file: string, scratch: string): () => void {
  const [saved, pipe] = [join(scratch, "saved"), join(scratch, "pipe")];
  fs.copyFileSync(file, saved);
  execFileSync("mkfifo", [pipe]);
  const descriptor = fs.openSync(pipe, "r+");
  fs.renameSync(pipe, file);
  return () => {
    fs.renameSync(saved, file);
    fs.closeSync(descriptor);
  };
}

/** Only root can mount a small volume, so a file takes the place of the temporary folder. */
function blockUploads(folder: string): () => void {
  const uploads = join(folder, ".uploads");
  fs.rmSync(uploads, { recursive: true, force: true });
  fs.writeFileSync(uploads, "");
  return () => {
    fs.rmSync(uploads);
  };
}

/** The nodes reach SeaweedFS through a proxy, which causes the faults. */
export async function breakableBucket(): Promise<BreakableStorage> {
  const seaweed = await startSeaweed();
  const { bucket, options, endpoint, keysFile } = seaweed;
  let current: StorageFault | undefined;
  const proxy = createServer((request, reply) => {
    const { url = "", method, headers } = request;
    if (current === "hangs") return;
    if (current === "rejects writes" && method === "PUT") {
      reply.writeHead(507).end("<Error><Code>InsufficientStorage</Code></Error>");
      return;
    }
    const forwarded = sendRequest(endpoint, { path: url, method, headers }, (response) => {
      response.pipe(reply.writeHead(response.statusCode ?? 502, response.headers));
    });
    request.pipe(forwarded.on("error", () => reply.destroy()));
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  const { port } = proxy.address() as AddressInfo;
  return {
    nodeFlags: [`--s3-endpoint=http://127.0.0.1:${port}`, `--s3-keys-file=${keysFile}`],
    registration: (base_path) => ({ type: "s3", settings: { bucket, base_path } }),
    objectsOf: (basePath) =>
      new S3Store({ type: "s3", client: "default", bucket, basePath, options }),
    fail: (_, fault) => {
      current = fault;
      return () => {
        current = undefined;
        proxy.closeAllConnections();
      };
    },
    close: () => {
      proxy.close().closeAllConnections();
      return seaweed.stop();
    },
  };
}
