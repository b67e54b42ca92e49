/**
 * Follows the members whose disk was reset. A peer that has recorded a later position must reject
 * such a member. If the member takes part all the same, with peers that have no such record, an
 * exception of the guarantees applies, and Raft promises nothing until the next revival.
 */
import type { FakeTransport } from "../../support/cluster/fake-transport.js";
import { streamOf } from "../seeded.js";
import type { RaftMachine } from "../site/raft-machine.js";
import type { Site } from "../site/site.js";
import { type CopyPosition, memberIdOn, recordedPosition } from "./raft-disks.js";

export class OldCopies {
  /** Incarnations in which an old copy has taken part. */
  readonly #affected = new Set<number>();
  /** For each member that was reset, the members that have recorded a later position. */
  readonly #witnesses = new Map<number, Set<number>>();
  readonly #site: Site;

  constructor(site: Site) {
    this.#site = site;
    site.network.onReceived = (place, _, sender) => {
      this.#onReceived(place, sender);
    };
  }

  get isAnyAffected(): boolean {
    return this.#affected.size > 0;
  }

  affects(incarnationId: number): boolean {
    return this.#affected.has(incarnationId);
  }

  /** Call this after the disk of the machine has lost synced data. */
  onReset(machine: RaftMachine, position: CopyPosition | undefined): void {
    const memberId = memberIdOn(machine.disk);
    if (memberId === undefined) return;
    const random = streamOf(this.#site.seed, "durable records");
    const witnesses = this.#site.machines.flatMap(({ disk }) => {
      const recorded = recordedPosition(disk.crash(random, "lost"), memberId);
      if (recorded === undefined || position === undefined) return [];
      const logIndex =
        recorded.term === position.term ? recorded.logIndex : recorded.commitLogIndex;
      const isLater = recorded.term > position.term || logIndex > position.lastLogIndex;
      return isLater ? (memberIdOn(disk) ?? []) : [];
    });
    if (witnesses.length > 0) this.#site.coverage.count("old copy with a witness");
    this.#witnesses.set(memberId, new Set(witnesses));
  }

  /** Call this before a fault changes the disk of the machine. */
  forgetWitness({ disk }: RaftMachine): void {
    const memberId = memberIdOn(disk) ?? 0;
    for (const witnesses of this.#witnesses.values()) witnesses.delete(memberId);
  }

  /** The only voter of a cluster leads without any message. */
  checkLeader(machine: RaftMachine): void {
    const { transport } = machine;
    if (transport === undefined || !this.#witnesses.has(transport.options.memberId)) return;
    if (machine.standing()?.role === "leader") this.#onUndetected(transport);
  }

  #onReceived(place: number, sender: FakeTransport): void {
    const witnesses = this.#witnesses.get(sender.options.memberId);
    if (witnesses === undefined) return;
    const receiver = this.#site.machines[place];
    // A message of the process from before the reset is valid.
    const isWitness = witnesses.has(receiver?.transport?.options.memberId ?? 0);
    if (isWitness && sender.loop.hasEnded) return;
    this.#site.findings.expect(!isWitness, "old copy", () => {
      return `m${String(place)} accepts m${String(sender.machineIndex)}, although it has recorded a later position`;
    });
    this.#onUndetected(sender);
  }

  #onUndetected({ handlers, machineIndex, options }: FakeTransport): void {
    // From now on, the copy can pass the positions that members out of its reach have recorded.
    this.#witnesses.get(options.memberId)?.clear();
    const incarnationId = handlers.describeData().lineage?.incarnationId ?? 0;
    if (this.#affected.has(incarnationId)) return;
    this.#affected.add(incarnationId);
    this.#site.note(`the old copy on m${String(machineIndex)} takes part`);
    this.#site.allowLoss("no reachable member recorded a reset disk", undefined);
  }
}
