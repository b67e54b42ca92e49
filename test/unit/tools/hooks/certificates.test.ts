import { X509Certificate } from "node:crypto";
import { expect, it } from "vitest";

import type { KubeBody } from "../../../../src/master/kubernetes/client/types.js";
import { type Holder, issueCertificates } from "../../../../src/tools/hooks/certificates.js";

const dayMs = 86_400_000;

class Namespace {
  readonly secrets = new Map<string, KubeBody & { data?: Record<string, string> }>();
  nowMs = Date.UTC(2030, 0);
  /** The Job ends before it saves a further Secret. */
  savesCountMax = Infinity;

  issue(nodesCount: number, cluster = "books"): Promise<void> {
    const nodes = Array.from({ length: nodesCount }, (_, at): Holder => {
      return { stem: `n${at}`, name: `n${at}`, role: "node", hosts: ["data"] };
    });
    const masters: Holder[] = [{ stem: "tls", name: "master", role: "master", hosts: [] }];
    const objects = {
      find: <Body>(path: string) =>
        Promise.resolve(this.secrets.get(path.split("/").at(-1) ?? "") as Body | undefined),
      save: (_: string, body: KubeBody) => {
        if (this.savesCountMax-- <= 0) return Promise.reject(new Error("killed"));
        this.secrets.set(body.metadata?.name ?? "", body);
        return Promise.resolve();
      },
    };
    const deps = { objects, namespace: "search", nowMs: () => this.nowMs, say: () => undefined };
    return issueCertificates({ cluster, authoritySecret: "ca", holders: { masters, nodes } }, deps);
  }

  certificate(secret: string, key: string): X509Certificate {
    return new X509Certificate(Buffer.from(this.secrets.get(secret)?.data?.[key] ?? "", "base64"));
  }
}

it("the Job that issues TLS certificates issues only missing or expiring ones", async () => {
  const namespace = new Namespace();
  await namespace.issue(1);
  const { publicKey } = namespace.certificate("ca", "ca.crt");
  const serialOf = (key: string): string => namespace.certificate("nodes", key).serialNumber;
  const first = serialOf("n0.crt");
  namespace.nowMs += 200 * dayMs;
  await namespace.issue(2);
  const second = serialOf("n1.crt");
  expect(serialOf("n0.crt")).toBe(first);
  namespace.nowMs += 50 * dayMs;
  await namespace.issue(2);
  expect([serialOf("n0.crt") === first, serialOf("n1.crt") === second]).toEqual([false, true]);
  expect(namespace.certificate("nodes", "n0.crt").verify(publicKey)).toBe(true);
  expect(namespace.certificate("nodes", "n1.crt").subjectAltName).toContain("books/node/n1");
});

it.each([0, 1, 2])(
  "the Job that issues TLS certificates can be rerun after a crash (%i of 3 Secrets saved)",
  async (count) => {
    const namespace = new Namespace();
    namespace.savesCountMax = count;
    await expect(namespace.issue(1)).rejects.toThrow("killed");
    namespace.savesCountMax = Infinity;
    await namespace.issue(1);
    const { publicKey } = namespace.certificate("ca", "ca.crt");
    expect(namespace.certificate("masters", "tls.crt").verify(publicKey)).toBe(true);
    expect(namespace.certificate("nodes", "n0.crt").verify(publicKey)).toBe(true);
  },
);

it("the Job that issues TLS certificates fails if the CA was deleted or belongs to another cluster", async () => {
  const namespace = new Namespace();
  await namespace.issue(1);
  namespace.savesCountMax = 0;
  await expect(namespace.issue(2, "films")).rejects.toThrow("the CA of another cluster");
  namespace.secrets.delete("ca");
  await expect(namespace.issue(2)).rejects.toThrow("a new CA would split the cluster");
});
