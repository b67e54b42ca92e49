/** Writes a master's TLS files to a temporary directory, with content that the test chooses. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { ListenerTls, MasterConfig } from "../../../../src/common/config/model.js";
import { DaemonTls } from "../../../../src/master/daemon/daemon-tls.js";
import {
  newCertificate,
  type CertificateOptions,
  type IssuedCertificate,
} from "./certificate-maker.js";

export type FileContents = Partial<Record<"ca" | "cert" | "key" | "revoked", string | Buffer>>;
type TlsConfig = Pick<MasterConfig, "tls" | "clusterName" | "nodeId">;

const fileNames = { ca: "ca.crt", cert: "tls.crt", key: "tls.key", revoked: "revoked.txt" };

export const rootCa: IssuedCertificate = newCertificate({
  name: "root",
  isCa: true,
  toDays: 3650,
});
export const intermediateCa: IssuedCertificate = newCertificate({
  name: "intermediate",
  isCa: true,
  issuer: rootCa,
});

/** Returns a certificate for the master "m1" of the cluster "c", issued by `rootCa`. */
export function masterCertificate(options: Partial<CertificateOptions> = {}): IssuedCertificate {
  return newCertificate({
    name: "m1",
    issuer: rootCa,
    extendedUsages: ["serverAuth", "clientAuth"],
    uri: "quidditch://c/master/m1",
    ...options,
  });
}

export class MasterFiles {
  readonly #directory = mkdtempSync(join(tmpdir(), "quidditch-master-files-"));

  /** Writes all four files. A file that is missing from `contents` is written empty. */
  write(contents: FileContents): void {
    for (const file of ["ca", "cert", "key", "revoked"] as const) {
      writeFileSync(join(this.#directory, fileNames[file]), contents[file] ?? "", { mode: 0o600 });
    }
  }

  paths(): Readonly<Record<keyof FileContents, string>> {
    const path = (file: keyof FileContents): string => join(this.#directory, fileNames[file]);
    return { ca: path("ca"), cert: path("cert"), key: path("key"), revoked: path("revoked") };
  }

  /** Returns the TLS settings for one port: Raft, gRPC or HTTP. */
  listenerTls(): ListenerTls {
    const { ca, cert, key, revoked } = this.paths();
    return { mode: "required", caFile: ca, certFile: cert, keyFile: key, revokedFile: revoked };
  }

  /** Returns a master's TLS settings. All ports use these files, unless `http` has other ones. */
  config(http: ListenerTls = this.listenerTls()): TlsConfig {
    const listener = this.listenerTls();
    return { tls: { raft: listener, grpc: listener, http }, clusterName: "c", nodeId: "m1" };
  }

  /** Loads the files as a master does at startup. */
  openDaemonTls(
    deps: Parameters<typeof DaemonTls.open>[1],
    config: TlsConfig = this.config(),
  ): Promise<DaemonTls> {
    return DaemonTls.open(config, deps);
  }

  remove(): void {
    rmSync(this.#directory, { recursive: true });
  }
}
