/**
 * Known bugs of masters in Kubernetes mode: in the compare-and-swap, the check of the epoch, what
 * may be written over, writes of unknown outcome, snapshots, reads and the Lease.
 */
import type { Mutant } from "./mutant.js";

const folder = "master/kubernetes/log";

const bugs: readonly Omit<Mutant, "mode">[] = [
  {
    name: "kube-conflict-counts-as-written",
    file: `${folder}/log-ring.ts`,
    find: 'if (status === 409) return { kind: "taken" };',
    replace: 'if (status === 409) return { kind: "written", resourceVersion: "" };',
    seedsMax: 20,
  },
  {
    name: "kube-writes-over-what-is-in-no-snapshot",
    file: `${folder}/snapshots.ts`,
    find: "return position - this.#deps.ringSize <= this.#floor;",
    replace: "return position - this.#deps.ringSize <= this.#floor + 1;",
    seedsMax: 20,
  },
  {
    name: "kube-unknown-outcome-counts-as-none",
    file: `${folder}/log-writer.ts`,
    find: "return offeredAt > this.#decided;",
    replace: "return offeredAt > this.#decided + 1;",
    seedsMax: 20,
  },
  {
    name: "kube-lease-never-expires",
    file: `${folder}/leader-election.ts`,
    find: "return this.#sinceMs(this.#changedMs) > this.#options.times.durationMs;",
    replace: "return this.#sinceMs(this.#changedMs) > 1000 * this.#options.times.durationMs;",
    seedsMax: 20,
  },
  {
    name: "kube-epoch-is-begun-twice",
    file: `${folder}/log-writer.ts`,
    find: 'machine.state.leader.epoch + (kind === "epoch" ? 1 : 0);',
    replace: 'Math.max(machine.state.leader.epoch, kind === "epoch" ? 1 : 0);',
    seedsMax: 20,
  },
  {
    name: "kube-read-without-a-look-at-the-log",
    file: `${folder}/log-follower.ts`,
    find: "    return version === known;\n",
    replace: "    return version !== undefined || known === undefined;\n",
    seedsMax: 20,
  },
  {
    name: "kube-read-from-a-cache",
    file: `${folder}/log-ring.ts`,
    find: 'const response = await this.#read(path, "object", true);',
    replace: 'const response = await this.#read(`${path}?resourceVersion=0`, "object", true);',
    seedsMax: 20,
  },
  {
    name: "kube-snapshot-lacks-the-last-position",
    file: `${folder}/snapshots.ts`,
    find: "      position: at.position,\n",
    replace: "      position: at.position + 1,\n",
    seedsMax: 20,
  },
  {
    name: "kube-snapshot-loses-its-parts",
    file: `${folder}/snapshots.ts`,
    find: "return at < position || (at === position && parts[2] !== writer);",
    replace: "return at <= position || (at === position && parts[2] !== writer);",
    seedsMax: 20,
  },
  {
    name: "kube-lapped-master-goes-on",
    file: `${folder}/log-follower.ts`,
    find: 'if (slot.position > this.#position + 1 || slot.data === "") return "ahead";',
    replace:
      'if (slot.position > this.#position + this.#deps.ring.size || slot.data === "") return "ahead";',
    seedsMax: 20,
  },
];

export const kubernetesMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  mode: "kubernetes",
}));
