/**
 * Remembers data nodes whose connections or calls this master refuses, so that `status` can show
 * why a node does not join.
 */
import type { Clock } from "../../common/base/clock.js";
import { type Finding, newFinding } from "../../common/base/finding.js";
import { sortedStrings } from "../../common/base/sorted.js";
import { capitalized, commandFor } from "../../common/base/text.js";
import { hasCapability, type NodeRecord } from "../../common/model/model.js";
import { listed } from "./words.js";
import type { ControlPlane } from "../cluster/control-plane.js";
import type { AdmissionDeps } from "./admission.js";

export type RefusalCause = "plain_text" | "certificate" | "registration";

export const refusalKind = "node_cannot_register";

export interface RefusedNode {
  readonly cause: RefusalCause;
  /** IP address of the peer. */
  readonly host: string;
  /** Undefined if the peer did not identify itself. */
  readonly nodeId?: string | undefined;
  /** `reason` and `remedy` are clauses without a full stop. */
  readonly reason: string;
  readonly remedy?: string | undefined;
}

interface Refusal extends RefusedNode {
  readonly count: number;
  readonly seenMs: number;
}

/**
 * A refusal is forgotten if it has not recurred for this long, because a data node that is still
 * refused retries at least once per second.
 */
const refusalTtlMs = 30_000;
/** A refusal is reported only after this many attempts, because fewer could be a port scan. */
const refusalsCountMin = 3;
const refusalsKeptMax = 256;

export class RefusedNodes {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #refusals = new Map<string, Refusal>();

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  add(refused: RefusedNode): void {
    this.#forgetOld();
    const key = JSON.stringify([refused.host, refused.nodeId, refused.reason]);
    const before = this.#refusals.get(key);
    if (before === undefined && this.#refusals.size >= refusalsKeptMax) return;
    const count = (before?.count ?? 0) + 1;
    this.#refusals.set(key, { ...refused, count, seenMs: this.#clock.monotonicMs() });
  }

  /** Forgets the refused registrations of a node that has now registered. */
  resolve(host: string, nodeId: string): void {
    for (const [key, refusal] of this.#refusals) {
      const isSame = refusal.host === host && refusal.nodeId === nodeId;
      if (isSame && refusal.cause === "registration") this.#refusals.delete(key);
    }
  }

  /**
   * Records a connection that the gRPC port has refused because of TLS, unless its certificate
   * names a role other than data node. `subject` is the identity URI in the peer's certificate, or
   * the X.509 subject if the certificate has no such URI, is not trusted, or is used by too many
   * connections.
   */
  addConnection(refused: {
    readonly listener: string;
    readonly host: string;
    readonly reason: string;
    readonly remedy?: string | undefined;
    readonly subject?: string | undefined;
  }): void {
    const { listener, subject, remedy } = refused;
    if (listener !== "grpc") return;
    const host = refused.host.replace(/^::ffff:/, "");
    const isPlainText = refused.reason === "it speaks plain text";
    const reason = connectionReason(refused.reason);
    const [, role, nodeId] = /^quidditch:\/\/[^/]+\/([^/]+)\/(.+)$/.exec(subject ?? "") ?? [];
    if (role === "node") this.add({ cause: "certificate", host, nodeId, reason, remedy });
    if (role !== undefined) return;
    const name = subject === undefined ? "" : `${subject}: `;
    this.add({
      cause: isPlainText ? "plain_text" : "certificate",
      host,
      reason: `${name}${reason}`,
      remedy,
    });
  }

  addDenial(denied: {
    readonly name: string;
    readonly peer: string;
    readonly caller: { readonly nodeId?: string };
    readonly error: { readonly message: string };
  }): void {
    if (denied.name !== "RegisterNode" && denied.name !== "NodeHeartbeat") return;
    const host = denied.peer.replace(/:\d+$/, "").replace(/^::ffff:/, "");
    const { nodeId } = denied.caller;
    this.add({ cause: "registration", host, nodeId, reason: denied.error.message });
  }

  findings(nodes: Iterable<NodeRecord>): Finding[] {
    this.#forgetOld();
    const repeated = [...this.#refusals.values()].filter(({ count }) => count >= refusalsCountMin);
    if (repeated.length === 0) return [];
    const known = [...nodes].filter(({ nodeType }) => nodeType === "data");
    return repeated.map((refusal) => findingFor(refusal, known));
  }

  #forgetOld(): void {
    const oldestMs = this.#clock.monotonicMs() - refusalTtlMs;
    for (const [key, { seenMs }] of this.#refusals) {
      if (seenMs < oldestMs) this.#refusals.delete(key);
    }
  }
}

function connectionReason(reason: string): string {
  if (reason === "it speaks plain text") return "they use plain text, and the API requires TLS";
  if (!/^ERR_SSL_.*ALERT/.test(reason)) return reason;
  return `the other end rejected the certificate of this master (${reason})`;
}

function findingFor(refusal: RefusedNode, nodes: readonly NodeRecord[]): Finding {
  const { cause, host, nodeId, reason, remedy } = refusal;
  if (nodeId === undefined) return anonymousPeerFinding(refusal, nodes);
  const what = cause === "registration" ? "The registration" : "The certificate";
  return newFinding(refusalKind, {
    subjects: [nodeId],
    severity: "warning",
    text: `${what} of data node ${nodeId} at ${host} is rejected: ${reason}`,
    consequences: ["It cannot register or send heartbeats"],
    advice: capitalized(remedy ?? ""),
    commands: cause === "certificate" ? [commandFor("tls issue node", nodeId)] : [],
  });
}

/** Without a certificate, only the address identifies the peer, which may not be a data node. */
function anonymousPeerFinding(
  { cause, host, reason, remedy }: RefusedNode,
  nodes: readonly NodeRecord[],
): Finding {
  const candidates = nodes.filter((node) => node.bindAddr === host && !hasCapability(node, "tls"));
  const names = sortedStrings(candidates.map(({ nodeId }) => nodeId));
  const isKnown = names.length > 0;
  const who = isKnown ? `${host}, the address of ${listed(names)},` : host;
  return newFinding(refusalKind, {
    subjects: isKnown ? names : [host],
    severity: isKnown ? "warning" : "info",
    text: `Connections from ${who} are refused: ${reason}`,
    consequences: ["A data node that connects like this cannot register or send heartbeats"],
    advice:
      cause === "plain_text"
        ? "Start the data node with --ca, --cert and --key, or set tls.mode to optional on the masters"
        : capitalized(remedy ?? ""),
  });
}

interface Sources {
  readonly clock: Clock;
  readonly controlPlane: ControlPlane;
  readonly tls: {
    onRefused: ((refused: Parameters<RefusedNodes["addConnection"]>[0]) => void) | undefined;
    findings(): readonly Finding[];
  };
}

/**
 * Starts to record the connections and calls that this master refuses. The returned `ownFindings`
 * lists them together with the problems of this master's certificates. `recordDenial` writes a
 * denied call to the audit log, and is undefined if there is no audit log.
 */
export function refusalsOf(
  { clock, controlPlane, tls }: Sources,
  recordDenial: AdmissionDeps["onDenied"],
): Required<Pick<AdmissionDeps, "onDenied">> & {
  readonly deps: {
    readonly ownFindings: () => readonly Finding[];
    readonly refusedNodes: RefusedNodes;
  };
} {
  const refusedNodes = new RefusedNodes(clock);
  tls.onRefused = (peer) => {
    refusedNodes.addConnection(peer);
  };
  return {
    onDenied: (denied) => {
      recordDenial?.(denied);
      refusedNodes.addDenial(denied);
    },
    deps: {
      refusedNodes,
      ownFindings: () => [
        ...tls.findings(),
        ...refusedNodes.findings(controlPlane.local().state.nodes.values()),
      ],
    },
  };
}
