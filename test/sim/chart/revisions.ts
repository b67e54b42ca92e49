/** The revisions of the chart, as config/kubernetes/templates renders them for the masters. */
import type { Random } from "../../../src/common/base/random.js";
import type { Manifest, Revision } from "../../../src/tools/hooks/master-objects.js";
import { chance, pick } from "../seeded.js";

export const name = "m";
export const changeKey = "quidditch.io/first-new-volume";
export const raftCountMax = 5;

export interface Values {
  readonly mode: "raft" | "k8s" | "auto";
  readonly raftCount: number;
  readonly join: boolean;
  readonly finishUpgrade: boolean;
  /** Number of the pod template. Only template 0 can have an older release. */
  readonly template: number;
}

export function drawValues(random: Random, { template }: Values): Values {
  return {
    mode: pick(random, ["raft", "raft", "raft", "raft", "k8s", "k8s", "auto"] as const),
    raftCount: pick(random, [1, 3, raftCountMax]),
    join: chance(random, 0.15),
    finishUpgrade: chance(random, 0.3),
    template: chance(random, 0.2) ? template + 1 : template,
  };
}

export function peerOf(number: number): string {
  return `${name}-${String(number)}.${name}-raft:9300`;
}

export function revisionOf(values: Values, podsCount: number): Revision {
  const { raftCount, join, template } = values;
  const mode = values.mode === "raft" ? "raft" : "k8s";
  const spec = { replicas: mode === "raft" ? raftCount : podsCount, template };
  const peers = Array.from({ length: raftCount }, (_, number) => peerOf(number));
  const data = { QUIDDITCH_PEERS: peers.join(","), QUIDDITCH_JOIN: String(join) };
  const manifests: Manifest[] =
    mode === "raft"
      ? [
          { kind: "StatefulSet", metadata: { name }, spec },
          { kind: "ConfigMap", metadata: { name: `${name}-raft` }, data },
          { kind: "Service", metadata: { name: `${name}-raft` } },
        ]
      : [
          { kind: "Role", metadata: { name } },
          { kind: "Deployment", metadata: { name }, spec },
        ];
  const plan = { name, mode, raftCount, keepsBoth: false, addsMembers: !join } as const;
  return { ...plan, mayMove: values.mode !== "auto", release: name, manifests };
}
