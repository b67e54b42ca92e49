/**
 * The table of findings: every kind that this release reports, with the facts that depend only on
 * the kind. Scripts depend on the names of the kinds.
 */
import { assertDefined } from "./assert.js";
import { type CertificateKind, certificateKinds } from "./finding-kinds/certificates.js";
import { type ClusterKind, clusterKinds } from "./finding-kinds/cluster.js";
import { type CopyKind, copyKinds } from "./finding-kinds/copies.js";
import { type DataNodeKind, dataNodeKinds } from "./finding-kinds/data-nodes.js";
import { type LifecycleKind, lifecycleKinds } from "./finding-kinds/lifecycle.js";
import { type LossKind, lossKinds } from "./finding-kinds/losses.js";
import { type MasterKind, masterKinds } from "./finding-kinds/masters.js";
import type { KindFacts, KindFlags, Section } from "./finding-kinds/section.js";
import { type SnapshotKind, snapshotKinds } from "./finding-kinds/snapshots.js";

/** docs/findings.md is generated from these sections, with their titles and in their order. */
export const findingSections: Readonly<Record<string, Section>> = {
  Cluster: clusterKinds,
  Masters: masterKinds,
  Certificates: certificateKinds,
  "Data nodes": dataNodeKinds,
  "Indices and copies": copyKinds,
  Snapshots: snapshotKinds,
  "Lifecycle policies": lifecycleKinds,
  "Simulated losses": lossKinds,
};

export type FindingKind =
  | ClusterKind
  | MasterKind
  | CertificateKind
  | DataNodeKind
  | CopyKind
  | SnapshotKind
  | LifecycleKind
  | LossKind;

const factsByKind = new Map(Object.values(findingSections).flatMap((one) => Object.entries(one)));

export function factsOf(kind: FindingKind): KindFacts {
  return assertDefined(factsByKind.get(kind), "each kind of finding is in a section");
}

/** Returns false for an unknown kind, which a master of another release can send. */
export function hasFlag({ kind }: { readonly kind: string }, flag: keyof KindFlags): boolean {
  return factsByKind.get(kind)?.[flag] === true;
}
