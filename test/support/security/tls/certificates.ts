/** Creates valid and invalid certificates in a temporary folder, and loads them for TLS. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { Clock } from "../../../../src/base/clock.js";
import type { Logger } from "../../../../src/base/log.js";
import type { TlsMode } from "../../../../src/config/model.js";
import { CertificateAuthority, fileNames } from "../../../../src/security/tls/authority.js";
import { DaemonTls } from "../../../../src/daemon/daemon-tls.js";
import type { Role } from "../../../../src/security/tls/identity.js";

/**
 * Name of a test certificate. The last three are invalid. The cluster's CA (folder "own") issues
 * all except `stranger`, which is from a foreign CA (folder "other").
 */
export type Holder =
  "m1" | "m2" | "node" | "client" | "reader" | "expired" | "revoked" | "stranger";

const clusterName = "c";
const dayMs = 86_400_000;
const roleByHolder: Readonly<Record<Holder, Role>> = {
  m1: "master",
  m2: "master",
  node: "node",
  client: "client",
  reader: "reader",
  expired: "master",
  revoked: "master",
  stranger: "master",
};

export class Certificates {
  readonly directory: string = mkdtempSync(join(tmpdir(), "quidditch-tls-"));

  constructor() {
    const now = (): number => Date.now();
    CertificateAuthority.create(join(this.directory, "own"), clusterName, now);
    CertificateAuthority.create(join(this.directory, "other"), clusterName, now);
    for (const holder of Object.keys(roleByHolder) as Holder[]) this.issue(holder);
    this.revoke("revoked");
  }

  /** Issues or renews a certificate. */
  issue(holder: Holder): void {
    const caFolder = join(this.directory, holder === "stranger" ? "other" : "own");
    const nowMs = holder === "expired" ? Date.now() - 2 * dayMs : Date.now();
    const request = { role: roleByHolder[holder], name: holder, hosts: ["127.0.0.1"] };
    const authority = CertificateAuthority.open(caFolder, () => nowMs);
    authority.issue({ ...request, days: holder === "expired" ? 1 : 40 });
  }

  revoke(holder: Holder): void {
    CertificateAuthority.open(join(this.directory, "own"), () => Date.now()).revoke(holder);
  }

  /** Returns a file's path. The file `authority` is the certificate of the cluster's CA. */
  path(holder: Holder, file: keyof typeof fileNames): string {
    if (holder !== "stranger") return join(this.directory, "own", holder, fileNames[file]);
    // The stranger trusts the cluster's CA, but has a certificate from another CA.
    if (file === "authority") return join(this.directory, "own", fileNames[file]);
    return join(this.directory, "other", holder, fileNames[file]);
  }

  /** Returns the TLS credentials of a client. Without `holder`, it has no client certificate. */
  clientCredentials(holder: Holder | undefined): { ca: string; cert?: string; key?: string } {
    const read = (file: keyof typeof fileNames): string =>
      readFileSync(this.path(holder ?? "m1", file), "utf8"); // All holders trust the same CA.
    if (holder === undefined) return { ca: read("authority") };
    return { ca: read("authority"), cert: read("certificate"), key: read("key") };
  }

  /** Loads the TLS setup of a master that uses the files of `holder` for Raft, gRPC and HTTP. */
  openDaemonTls(
    mode: TlsMode,
    deps: { readonly clock: Clock; readonly log: Logger },
    holder: Holder = "m1",
  ): Promise<DaemonTls> {
    const listener = {
      mode,
      caFile: this.path(holder, "authority"),
      keyFile: this.path(holder, "key"),
      certFile: this.path(holder, "certificate"),
      revokedFile: this.path(holder, "revoked"),
      // Names of the settings, for error messages.
      keys: {
        ca: "tls.ca_file",
        cert: "tls.grpc.cert_file",
        key: "tls.key_file",
        revoked: "tls.revoked_file",
      },
    };
    const tls = { raft: listener, grpc: listener, http: listener };
    const config = { clusterName, nodeId: holder, tls };
    return DaemonTls.open(config, deps);
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}
