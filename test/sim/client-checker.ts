/**
 * Checks that the responses to clients are linearizable. The committed log gives the order of all
 * writes, so no search is needed. A write has its position in the log, and a read the position of
 * its version. That position must not precede any response that a client received before the call
 * began. A request whose error says that nothing was proposed must never be in the log.
 */
import { assertDefined } from "../../src/common/base/assert.js";
import type { ErrorCode } from "../../src/common/base/errors.js";
import type { Proposed, ReadView } from "../../src/master/cluster/control-plane.js";
import { hashState } from "../../src/master/state/encoding/hash.js";
import { hashText } from "../../src/master/cluster/machine/machine-codec.js";
import type { ClusterState } from "../../src/common/model/model.js";
import type { Reference } from "./reference.js";
import type { Coverage, Findings } from "./violation.js";

/** The newest position and version that any client had seen when a call began. */
export interface Invocation {
  readonly logIndexMin: number;
  readonly versionMin: number;
}

/** Errors after which the request must never be committed. */
export const nothingProposed: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  "no_leader",
  "stopping",
  "overloaded",
  "falling_behind",
  "not_leader",
]);
/** One read in this many is compared by the hash of its whole state. */
const wholeReadEvery = 8;

export class ClientChecker {
  readonly #findings: Findings;
  readonly #coverage: Coverage;
  readonly #reference: Reference;
  readonly #refused: number[] = [];
  /**
   * Responses of the current event. They are checked at its end, after the reference is updated.
   */
  #answers: (() => void)[] = [];
  #logIndexMin = 0;
  #versionMin = 0;
  #readsCount = 0;

  constructor(deps: {
    readonly findings: Findings;
    readonly coverage: Coverage;
    readonly reference: Reference;
  }) {
    this.#findings = deps.findings;
    this.#coverage = deps.coverage;
    this.#reference = deps.reference;
  }

  /** Call this before a request is sent. */
  invoke(): Invocation {
    return { logIndexMin: this.#logIndexMin, versionMin: this.#versionMin };
  }

  /** Records the response to a write. */
  wrote(requestNo: number, begun: Invocation, proposed: Proposed): void {
    this.#coverage.count("write acknowledged");
    this.#answers.push(() => {
      this.#checkWrite(requestNo, begun, proposed);
    });
  }

  /** Records the response to a linearizable read. */
  read(begun: Invocation, { state, stale }: ReadView): void {
    this.#coverage.count("read answered");
    this.#readsCount += 1;
    const isWhole = this.#readsCount % wholeReadEvery === 0;
    this.#answers.push(() => {
      const what = `a read answers version ${String(state.version)}`;
      this.#findings.expect(!stale, "linearizable", () => `${what} as if it might be old`);
      this.#findings.expect(state.version >= begun.versionMin, "linearizable", () => {
        return `${what}, ${String(begun.versionMin)} was known before`;
      });
      this.compare(state, isWhole, what);
      this.#versionMin = Math.max(this.#versionMin, state.version);
    });
  }

  /** Records a local read, which may be stale. */
  readLocally({ state }: ReadView): void {
    this.#answers.push(() => {
      this.compare(state, false, `a local read answers version ${String(state.version)}`);
    });
  }

  /** Records a failed write. */
  failed(requestNo: number, code: ErrorCode): void {
    this.#coverage.count(`write failed: ${code}`);
    if (nothingProposed.has(code)) this.#refused.push(requestNo);
  }

  /** Checks the responses of the event that has just ended. */
  settle(): void {
    if (this.#answers.length === 0) return;
    const answers = this.#answers;
    this.#answers = [];
    for (const answer of answers) answer();
  }

  /** Runs the checks that need the complete log. */
  finish(): void {
    for (const requestNo of this.#refused) {
      const found = this.#reference.committed(requestNo);
      this.#findings.expect(found === undefined, "nothing was proposed", () => {
        const where = String(found?.logIndex);
        return `request ${String(requestNo)} was refused, and applied at ${where}`;
      });
    }
  }

  /** Compares a state that a client has received with the committed state of its version. */
  compare(state: ClusterState, isWhole: boolean, what: string): void {
    // A member without a cluster has no state.
    if (state.version === 0 && state.indices.size === 0 && state.nodes.size === 0) return;
    const agreed = this.#reference.version(state.version);
    if (agreed === undefined) {
      this.#findings.add("agreed state", `${what}, which nobody agreed upon`);
      return;
    }
    if (isWhole) {
      const isSame = hashState(state, hashText) === agreed.hash;
      this.#findings.expect(isSame, "agreed state", () => `${what} with other content`);
      return;
    }
    const isSame =
      state.indices.size === agreed.state.indices.size &&
      state.nodes.size === agreed.state.nodes.size &&
      [...state.indices.values()].every((index) => {
        const other = agreed.state.indices.get(index.name);
        return other?.uuid === index.uuid && other.version === index.version;
      });
    this.#findings.expect(isSame, "agreed state", () => `${what} with other indices`);
  }

  #checkWrite(requestNo: number, begun: Invocation, proposed: Proposed): void {
    const what = `request ${String(requestNo)}`;
    const committed = this.#reference.committed(requestNo);
    if (committed === undefined) {
      this.#findings.add("acknowledged is committed", `${what} was acknowledged, not committed`);
      return;
    }
    const { logIndex, version, result } = committed;
    this.#findings.expect(version === proposed.version, "right answer", () => {
      return `${what} is version ${String(version)}, ${String(proposed.version)} was answered`;
    });
    const isSame = JSON.stringify(result) === JSON.stringify(proposed.result);
    this.#findings.expect(isSame, "right answer", () => `${what} was answered another outcome`);
    this.#findings.expect(logIndex > begun.logIndexMin, "linearizable", () => {
      return `${what} stands at ${String(logIndex)}, ${String(begun.logIndexMin)} was known before`;
    });
    this.#findings.expect(version >= begun.versionMin, "linearizable", () => {
      return `${what} is version ${String(version)}, ${String(begun.versionMin)} was known before`;
    });
    this.#logIndexMin = Math.max(this.#logIndexMin, logIndex);
    this.#versionMin = Math.max(this.#versionMin, version);
    assertDefined(this.#reference.version(version), "an agreed version is known");
  }
}
