/**
 * Checks that a data node with the capability `fencing` never obeys an incarnation after it has
 * accepted a request of a newer one. The check compares the senders, not the epochs that they send.
 */
import type { GetNodeStatsRequest } from "../../../src/common/generated/quidditch/data/GetNodeStatsRequest.js";
import type { DataNodeStats } from "../../../src/common/generated/quidditch/data/DataNodeStats.js";
import type { NetworkCall } from "../../support/devnode/node-network.js";
import type { Site } from "../site/site.js";
import type { Incarnations } from "./raft-incarnations.js";

export const orderMethods: ReadonlySet<string> = new Set([
  "CreateShard",
  "UpdateShard",
  "DeleteShard",
]);

interface Sender {
  readonly name: string;
  /** First term of its incarnation. */
  readonly firstTerm: number;
}

export class FencingChecker {
  readonly #site: Site;
  readonly #incarnations: Incarnations;
  readonly #senders = new WeakMap<NetworkCall, Sender>();
  /** For each node, the sender of the newest incarnation whose request it has accepted. */
  readonly #accepted = new Map<string, Sender>();

  constructor(site: Site, incarnations: Incarnations) {
    this.#site = site;
    this.#incarnations = incarnations;
  }

  start(): void {
    const { nodes } = this.#site;
    nodes.onSent.push((place, call) => {
      this.#onSent(place, call);
    });
    nodes.observeCalls((nodeId, call) => this.#onReceived(nodeId, call));
  }

  #onSent(place: number, call: NetworkCall): void {
    const machine = this.#site.machines[place];
    if (machine === undefined) return;
    // A revival compares its state with the data nodes before Raft runs. It sends its first term.
    const isReviving = machine.member?.running === undefined;
    const firstTerm = isReviving ? statsEpochOf(call) : this.#incarnations.of(machine)?.firstTerm;
    if (firstTerm !== undefined) this.#senders.set(call, { name: machine.name, firstTerm });
  }

  #onReceived(nodeId: string, call: NetworkCall): (response: object) => void {
    const sender = this.#senders.get(call);
    const isOrder = orderMethods.has(call.method);
    const epoch = statsEpochOf(call);
    if (sender === undefined || (!isOrder && epoch === undefined)) return () => undefined;
    const atArrival = this.#accepted.get(nodeId);
    if (isOlder(sender, atArrival)) {
      this.#site.coverage.count(`${isOrder ? "order" : "poll"} of an old master at a fenced node`);
    }
    return (response) => {
      if (isOrder) this.#onAccepted(nodeId, call, sender, this.#accepted.get(nodeId));
      // A node answers each poll. The response has the epoch that the node followed at its arrival.
      else if ((response as DataNodeStats).epoch === epoch) {
        this.#onAccepted(nodeId, call, sender, atArrival);
      }
    };
  }

  #onAccepted(
    nodeId: string,
    { method }: NetworkCall,
    sender: Sender,
    before: Sender | undefined,
  ): void {
    this.#site.findings.expect(!isOlder(sender, before), "fencing", () => {
      return `${nodeId} accepts ${method} of the old master ${sender.name} after a request of ${String(before?.name)}`;
    });
    if (!isOlder(sender, this.#accepted.get(nodeId))) this.#accepted.set(nodeId, sender);
  }
}

function isOlder(sender: Sender, other: Sender | undefined): boolean {
  return other !== undefined && sender.firstTerm < other.firstTerm;
}

function statsEpochOf({ method, request }: NetworkCall): number | undefined {
  const { epoch } = request as GetNodeStatsRequest;
  return method === "GetNodeStats" && epoch !== undefined ? Number(epoch) : undefined;
}
