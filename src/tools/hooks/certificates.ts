/**
 * Issues and renews the certificates in the Secrets of the chart. The Secret of the CA has the
 * files of `quidditch-admin tls init`. It is stored first, and its key is never replaced.
 */
import { X509Certificate } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { exitCode, FatalError } from "../../common/base/errors.js";
import {
  CertificateAuthority,
  type CertificateRequest,
} from "../../common/security/tls/authority.js";
import type { KubeMetadata } from "../../master/kubernetes/client/types.js";
import type { Objects } from "./objects.js";

export interface Holder extends Omit<CertificateRequest, "days"> {
  /** The Secret gets the keys `STEM.crt` and `STEM.key`. */
  readonly stem: string;
}

export interface CertificatePlan {
  readonly cluster: string;
  readonly authoritySecret: string;
  /** By the name of their Secret. */
  readonly holders: Readonly<Record<string, readonly Holder[]>>;
}

export interface CertificateDeps {
  readonly objects: Pick<Objects, "find" | "save">;
  readonly namespace: string;
  readonly nowMs: () => number;
  readonly say: (line: string) => void;
}

interface Secret {
  readonly metadata: KubeMetadata;
  /** In base64. */
  readonly data?: Readonly<Record<string, string>>;
}

const days = 365;
const renewalMs = 120 * 86_400_000;
const authorityFiles = ["ca.crt", "ca.key", "certificates.json"];

/** @throws FatalError if the CA is lost, or belongs to another cluster. Nothing is changed then. */
export async function issueCertificates(
  plan: CertificatePlan,
  deps: CertificateDeps,
): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "authority-"));
  try {
    await issueIn(folder, plan, deps);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

async function issueIn(
  folder: string,
  plan: CertificatePlan,
  deps: CertificateDeps,
): Promise<void> {
  const { objects, namespace, nowMs, say } = deps;
  const collection = `/api/v1/namespaces/${namespace}/secrets`;
  const load = async (name: string): Promise<Secret> =>
    (await objects.find<Secret>(`${collection}/${name}`)) ?? { metadata: { name } };
  const read = (...names: string[]): string => readFileSync(join(folder, ...names), "base64");
  const stored = await load(plan.authoritySecret);
  const secrets = await Promise.all(Object.keys(plan.holders).map(load));
  const authority = openAuthority(folder, { stored, secrets, cluster: plan.cluster }, nowMs);
  const changed: Secret[] = [];
  for (const secret of secrets) {
    const holders = plan.holders[secret.metadata.name ?? ""] ?? [];
    const due = holders.filter((one) => isDue(secret.data?.[`${one.stem}.crt`], one, nowMs()));
    const data: Record<string, string> = { ...secret.data, "ca.crt": read("ca.crt") };
    for (const holder of due) {
      authority.issue({ ...holder, days });
      data[`${holder.stem}.crt`] = read(holder.name, "tls.crt");
      data[`${holder.stem}.key`] = read(holder.name, "tls.key");
      say(`issued a certificate for the ${holder.role} ${holder.name}`);
    }
    if (due.length > 0) changed.push({ ...secret, data });
  }
  if (changed.length === 0) return;
  const files = Object.fromEntries(authorityFiles.map((name) => [name, read(name)]));
  const updated: Secret = { ...stored, data: { ...stored.data, ...files } };
  for (const secret of [updated, ...changed]) await objects.save(collection, secret);
}

function openAuthority(
  folder: string,
  found: { readonly stored: Secret; readonly secrets: readonly Secret[]; readonly cluster: string },
  nowMs: () => number,
): CertificateAuthority {
  const { stored, secrets, cluster } = found;
  const { name } = stored.metadata;
  const used = secrets.find(({ data }) => data !== undefined);
  if (stored.data === undefined && used === undefined) {
    return CertificateAuthority.create(folder, cluster, nowMs);
  }
  for (const file of authorityFiles) {
    const text = stored.data?.[file];
    if (text === undefined) {
      const problem = `the Secret ${name} is missing or lacks ${file}, and a new CA would split the cluster`;
      const remedy = "restore it, or delete all Secrets with certificates and restart all pods";
      throw new FatalError(exitCode.config, `${problem}: ${remedy}`);
    }
    writeFileSync(join(folder, file), text, { encoding: "base64", mode: 0o600 });
  }
  const { subject } = new X509Certificate(readFileSync(join(folder, "ca.crt")));
  if (subject === `CN=${cluster} authority`) return CertificateAuthority.open(folder, nowMs);
  const text = `the Secret ${name} has the CA of another cluster (${subject}); check clusterName`;
  throw new FatalError(exitCode.config, text);
}

function isDue(encoded: string | undefined, { hosts }: Holder, nowMs: number): boolean {
  if (encoded === undefined) return true;
  const certificate = new X509Certificate(Buffer.from(encoded, "base64"));
  const lacksHost = hosts.some((host) => certificate.checkHost(host) === undefined);
  return lacksHost || certificate.validToDate.getTime() - nowMs < renewalMs;
}
