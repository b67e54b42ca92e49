/**
 * Decides whose answers count after revivals and restores. Only the newest incarnation may serve.
 * An exception of the guarantees covers an older master until its first contact with that one.
 */
import type { ClusterState } from "../../../src/common/model/model.js";
import type { FakeTransport } from "../../support/cluster/fake-transport.js";
import type { RaftMachine } from "../site/raft-machine.js";
import type { SiteMaster } from "../site/site-master.js";
import type { Site } from "../site/site.js";
import type { OldCopies } from "./raft-copies.js";
import { hasIdentity, incarnationOn, type IncarnationKey, original } from "./raft-disks.js";
import { heldDeletionsKey } from "../../../src/master/state/settings/held-deletions.js";

/** A command that announces data loss. */
export interface Restart {
  readonly command: "cluster revive" | "backup restore";
  /** State that the command keeps. */
  readonly state: ClusterState;
  /** Addresses of the members in that state. */
  readonly addresses: readonly string[];
}

/** With right clocks, revivals that begin further apart than this have their real order. */
const orderedAfterMs = 5000;

export class Incarnations {
  newest: IncarnationKey = original;
  readonly #site: Site;
  readonly #copies: OldCopies;
  /** By the member ID that the command has created. */
  readonly #announced = new Map<number, Restart>();
  readonly #begun = new Map<number, Restart | undefined>([[original.id, undefined]]);
  /** For each process, the incarnation in which it has had contact with a newer one. */
  readonly #contacted = new WeakMap<FakeTransport["loop"], number>();
  #lastChosen = { atMs: -Infinity, term: 0 };
  #hadWrongClock = false;
  #isOver = false;

  constructor(site: Site, copies: OldCopies) {
    this.#site = site;
    this.#copies = copies;
    site.history.isExempt = (master) => this.#isExempt(master);
    site.history.beforeAnswer.push((master, { settings }) => {
      const isRestarted = (this.of(master) ?? original).id !== original.id;
      site.findings.expect(!isRestarted || heldDeletionsKey in settings, "old rule", () => {
        return `${master.name} holds no deletions after a revival or a restore`;
      });
      site.findings.expect(!this.isOld(master), "one cluster", () => {
        return `${master.name} answers after its contact with a newer incarnation`;
      });
    });
    // All incarnations share one log, because they must never use the same term.
    site.entries.logOf = (machine) => {
      const isChecked =
        machine.member?.clusterUuid === site.clusterUuid && !this.isAffected(machine);
      return isChecked ? machine.lineage?.toString() : undefined;
    };
    site.network.onContact = (receiver, sender) => {
      this.#onContact(receiver, sender);
    };
  }

  /** The command that has begun the newest incarnation. */
  get lastRestart(): Restart | undefined {
    return this.#begun.get(this.newest.id);
  }

  announce(memberId: number, restart: Restart): void {
    this.#announced.set(memberId, restart);
  }

  /** Checks the first term that a revival has chosen. */
  onChosen({ name, clockFaults }: RaftMachine, term: number): void {
    const { world, findings } = this.#site;
    const { atMs, term: lastTerm } = this.#lastChosen;
    this.#hadWrongClock ||=
      Math.abs(clockFaults.wallOffsetMs + world.nowMs * (clockFaults.rate - 1)) > 2000;
    const isOrdered = this.#hadWrongClock || world.nowMs - atMs < orderedAfterMs || term > lastTerm;
    findings.expect(isOrdered, "one cluster", () => {
      return `${name} begins in term ${String(term)}, after a revival in term ${String(lastTerm)}`;
    });
    this.#lastChosen = { atMs: world.nowMs, term };
  }

  /** Call this after a fault has changed a disk, which may have held the newest incarnation. */
  onDiskChanged(): void {
    const site = this.#site;
    for (const machine of site.machines) this.#observe(machine);
    const present = site.machines.flatMap(({ disk, isUnused }) =>
      isUnused || !hasIdentity(disk) ? [] : (incarnationOn(disk, site.clusterUuid) ?? []),
    );
    const begun = present.filter(({ id }) => this.#begun.has(id));
    const newest = begun.reduce((a, b) => (isBefore(a, b) ? b : a), original);
    if (newest.id === this.newest.id) return;
    this.newest = newest;
    site.allowLoss("all disks of an incarnation were reset", undefined);
  }

  /** Returns undefined unless the master runs Raft in the simulated cluster. */
  of(master: SiteMaster): IncarnationKey | undefined {
    return this.#observe(master);
  }

  /** True for a master that runs Raft in an incarnation before the newest one. */
  isOld(master: SiteMaster): boolean {
    const own = this.#observe(master);
    return own !== undefined && own.id !== this.newest.id;
  }

  /** True for a master in whose incarnation an old copy has taken part. */
  isAffected(master: SiteMaster): boolean {
    const own = this.#observe(master);
    return own !== undefined && this.#copies.affects(own.id);
  }

  /** Call this when only the newest incarnation is left. No exception applies from then on. */
  end(): void {
    this.#isOver = true;
  }

  #isExempt(master: SiteMaster): boolean {
    if (this.isAffected(master)) return true;
    const contactedIn = master.loop && this.#contacted.get(master.loop);
    return this.isOld(master) && contactedIn !== this.#observe(master)?.id;
  }

  #onContact(receiver: FakeTransport, sender: FakeTransport): void {
    const [own, other] = [receiver, sender].map((transport) => {
      const machine = this.#site.machines[transport.machineIndex];
      return machine?.transport === transport ? this.#observe(machine) : undefined;
    });
    if (own === undefined || other === undefined || !isBefore(own, other)) return;
    if (!this.#contacted.has(receiver.loop)) this.#site.coverage.count("old master contacted");
    this.#contacted.set(receiver.loop, own.id);
  }

  /** Returns the incarnation of a master that runs Raft, and notices a new one. */
  #observe(master: SiteMaster): IncarnationKey | undefined {
    const machine = this.#site.machines[master.place];
    const lineage = machine?.transport?.handlers.describeData().lineage;
    if (this.#isOver || machine?.member?.running === undefined || lineage === undefined) {
      return undefined;
    }
    if (machine.member.clusterUuid !== this.#site.clusterUuid) return undefined;
    const own = { id: lineage.incarnationId, firstTerm: lineage.firstTerm };
    if (!this.#begun.has(own.id)) this.#onBegun(machine, own);
    this.#copies.checkLeader(machine);
    return own;
  }

  #onBegun(machine: RaftMachine, own: IncarnationKey): void {
    const site = this.#site;
    // A member without data can join before the revived master has been observed.
    const [restart] = site.machines.flatMap(({ transport }) => {
      const isInIt = transport?.handlers.describeData().lineage?.incarnationId === own.id;
      return (isInIt ? this.#announced.get(transport.options.memberId) : undefined) ?? [];
    });
    site.findings.expect(restart !== undefined, "one cluster", () => {
      return `${machine.name} begins an incarnation without a command`;
    });
    if (this.#begun.size > 1) site.coverage.count("second incarnation");
    this.#begun.set(own.id, restart);
    if (restart === undefined) return;
    if (isBefore(own, this.newest)) {
      site.coverage.count("incarnation ordered before an earlier one");
      return;
    }
    this.newest = own;
    site.allowLoss(restart.command, restart.state);
  }
}

function isBefore(one: IncarnationKey, other: IncarnationKey): boolean {
  return one.firstTerm === other.firstTerm ? one.id < other.id : one.firstTerm < other.firstTerm;
}
