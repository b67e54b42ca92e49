/**
 * Checks that equal term and position mean an equal entry and an equal state. Each takeover starts
 * a separate Raft log (a lineage), because the closed masters of the previous one may still run.
 */
import type { Entry } from "../../../src/master/raft/types.js";
import type { WatchedBatch } from "../raft-checker.js";
import type { Pod } from "./pod.js";
import type { RaftMachine } from "./raft-machine.js";
import type { SiteContext } from "./site-context.js";

type CheckedSite = SiteContext & { readonly machines: readonly RaftMachine[] };

export class EntryChecker {
  /** Returns the name of the log that a machine writes, or undefined to skip the checks. */
  logOf: (machine: RaftMachine) => string | undefined = ({ lineage }) => lineage?.toString();
  readonly #site: CheckedSite;
  readonly #entries = new Map<string, Entry>();
  readonly #raftHashes = new Map<string, string>();
  readonly #podHashes = new Map<string, string>();
  /** Last compared position of each place. */
  readonly #compared = new Map<number, number>();

  constructor(site: CheckedSite) {
    this.#site = site;
  }

  onAppend(place: number, { entries }: WatchedBatch): void {
    const machine = this.#site.machines[place];
    // The local copy of a master that waits for a takeover is no Raft log yet.
    if (machine?.member?.running === undefined) return;
    const log = this.logOf(machine);
    if (log === undefined) return;
    for (const entry of entries) {
      const key = `${log}/${String(entry.term)}/${String(entry.logIndex)}`;
      const known = this.#entries.get(key) ?? entry;
      this.#entries.set(key, known);
      const isSame = known.kind === entry.kind && Buffer.compare(known.data, entry.data) === 0;
      this.#site.findings.expect(isSame, "equal entries", () => {
        return `${machine.name} has another entry at log/term/position ${key}`;
      });
    }
  }

  onDurable(): void {
    // The mode `raft` checks durability.
  }

  checkMachine(machine: RaftMachine): void {
    const state = machine.member?.running?.machine.state;
    if (state === undefined || !this.#hasAdvanced(machine, state.logIndex)) return;
    const log = this.logOf(machine);
    if (log === undefined) return;
    const key = `${log}/${String(state.term)}/${String(state.logIndex)}`;
    this.#compare(this.#raftHashes, machine.name, key, state.hash);
  }

  checkPod(pod: Pod): void {
    const status = pod.member?.status();
    if (status === undefined || !this.#hasAdvanced(pod, status.position)) return;
    if (!this.#site.belongsToCluster(pod) || this.#site.history.isExempt(pod)) return;
    const key = `kubernetes/${String(status.epoch)}/${String(status.position)}`;
    this.#compare(this.#podHashes, pod.name, key, status.stateHash);
  }

  /** After an allowed loss, the log on the Kubernetes API may use its positions again. */
  forgetApiLog(): void {
    this.#podHashes.clear();
  }

  /** Call this when the object of a position is replaced. Later readers must agree again. */
  forgetApiPosition(position: number): void {
    for (const key of this.#podHashes.keys()) {
      if (key.endsWith(`/${String(position)}`)) this.#podHashes.delete(key);
    }
  }

  #hasAdvanced({ place }: { readonly place: number }, position: number): boolean {
    if (this.#compared.get(place) === position) return false;
    this.#compared.set(place, position);
    return true;
  }

  #compare(hashes: Map<string, string>, name: string, key: string, hash: string): void {
    const known = hashes.get(key) ?? hash;
    hashes.set(key, known);
    this.#site.findings.expect(known === hash, "equal entries", () => {
      return `${name} has another state at log/term/position ${key}`;
    });
  }
}
