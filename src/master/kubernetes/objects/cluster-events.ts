/** Collects the Events of the QuidditchCluster during one leadership, until they are written. */
import type { Finding } from "../../../common/base/finding.js";
import type { Change } from "../../state/changes.js";
import { limits } from "./limits.js";
import type { ObjectEvent } from "./object-writer.js";

export class ClusterEvents {
  readonly #waiting: ObjectEvent[] = [];
  #findingKinds = new Set<string>();

  constructor(leaderId: string, epoch: number) {
    const message = `${leaderId} is the leader in epoch ${epoch}`;
    this.#add({ type: "Normal", reason: "LeaderElected", message });
  }

  noteChange(change: Change): void {
    if (change.kind !== "node" || change.after?.status !== "offline") return;
    if (change.before?.status === "offline") return;
    const message = `the node ${change.nodeId} is offline: ${change.after.statusReason}`;
    this.#add({ type: "Warning", reason: "NodeLost", message });
  }

  /** A kind of finding causes one Event, until it has been absent. */
  noteFindings(findings: readonly Finding[]): void {
    const serious = findings.filter(({ severity }) => severity !== "info");
    for (const { kind, text } of serious) {
      if (this.#findingKinds.has(kind)) continue;
      this.#findingKinds.add(kind);
      const reason = kind.replaceAll(/(?:^|_)(.)/g, (_, first: string) => first.toUpperCase());
      this.#add({ type: "Warning", reason, message: text });
    }
    this.#findingKinds = new Set(serious.map(({ kind }) => kind));
  }

  take(): readonly ObjectEvent[] {
    return this.#waiting.splice(0);
  }

  #add(event: ObjectEvent): void {
    if (this.#waiting.length < limits.waitingEventsCountMax) this.#waiting.push(event);
  }
}
