/** Creates valid and invalid certificates in a temporary folder, and loads them for TLS. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { Clock } from "../../../../src/common/base/clock.js";
import type { Logger } from "../../../../src/common/base/log.js";
import type { TlsMode } from "../../../../src/common/config/model.js";
import { CertificateAuthority, fileNames } from "../../../../src/common/security/tls/authority.js";
import { DaemonTls } from "../../../../src/master/daemon/daemon-tls.js";
import type { Role } from "../../../../src/common/security/tls/identity.js";

/**
 * Owner of a test certificate: the masters `m1` and `m2`, one caller for each of three other roles,
 * and three masters with invalid certificates. The cluster's CA issues all certificates except that
 * of `stranger`, which is from a foreign CA.
 */
export type Holder =
  "m1" | "m2" | "node" | "client" | "reader" | "expired" | "revoked" | "stranger";

const clusterName = "c";
const clusterCaFolder = "own";
const foreignCaFolder = "other";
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
    CertificateAuthority.create(join(this.directory, clusterCaFolder), clusterName, now);
    CertificateAuthority.create(join(this.directory, foreignCaFolder), clusterName, now);
    for (const holder of Object.keys(roleByHolder) as Holder[]) this.issue(holder);
    this.revoke("revoked");
  }

  /** Issues or renews a certificate. */
  issue(holder: Holder): void {
    const caFolder = holder === "stranger" ? foreignCaFolder : clusterCaFolder;
    const nowMs = holder === "expired" ? Date.now() - 2 * dayMs : Date.now();
    const request = { role: roleByHolder[holder], name: holder, hosts: ["127.0.0.1"] };
    const authority = CertificateAuthority.open(join(this.directory, caFolder), () => nowMs);
    authority.issue({ ...request, days: holder === "expired" ? 1 : 40 });
  }

  revoke(holder: Holder): void {
    const caPath = join(this.directory, clusterCaFolder);
    CertificateAuthority.open(caPath, () => Date.now()).revoke(holder);
  }

  /** Returns the path of a holder's file. `authority` is the certificate of the cluster's CA. */
  path(holder: Holder, file: keyof typeof fileNames): string {
    const fileName = fileNames[file];
    if (holder !== "stranger") return join(this.directory, clusterCaFolder, holder, fileName);
    // The stranger trusts the cluster's CA, but has a certificate from another CA.
    if (file === "authority") return join(this.directory, clusterCaFolder, fileName);
    return join(this.directory, foreignCaFolder, holder, fileName);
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
    const listenerTls = {
      mode,
      caFile: this.path(holder, "authority"),
      keyFile: this.path(holder, "key"),
      certFile: this.path(holder, "certificate"),
      revokedFile: this.path(holder, "revoked"),
      // Names of the settings (not cryptographic keys), for error messages.
      keys: {
        ca: "tls.ca_file",
        cert: "tls.grpc.cert_file",
        key: "tls.key_file",
        revoked: "tls.revoked_file",
      },
    };
    const tls = { raft: listenerTls, grpc: listenerTls, http: listenerTls };
    const config = { clusterName, nodeId: holder, tls };
    return DaemonTls.open(config, deps);
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}
