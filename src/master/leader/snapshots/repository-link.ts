/** Reads and changes a repository through the data nodes. If one fails, another one is tried. */
import { hasErrorCode, MasterError } from "../../../common/base/errors.js";
import type { CallRepositoryRequest } from "../../../common/generated/quidditch/data/CallRepositoryRequest.js";
import type { CallRepositoryResponse__Output } from "../../../common/generated/quidditch/data/CallRepositoryResponse.js";
import type { ObjectReader } from "../../../common/repository/json-lines.js";
import { BadObjectError } from "../../../common/repository/object-store.js";
import { hasCapability } from "../../../common/model/model.js";
import type { NodeTracker } from "../health/node-tracker.js";
import { wireRepository, type IdentifiedSpec } from "../requests/snapshot-wire.js";
import type { Context } from "./context.js";
import type { Problem } from "./leader-snapshots.js";
import { limits } from "./limits.js";

type Call = (request: CallRepositoryRequest) => Promise<CallRepositoryResponse__Output>;

/** Calls throw a `MasterError`. A change that has failed can still take effect later. */
export class RepositoryLink {
  /** Its location never changes. */
  spec: IdentifiedSpec;
  /** True if probes need no `format`. */
  allowsBareProbes = false;
  readonly #context: Context;
  readonly #onlyNode: NodeTracker | undefined;
  readonly #failedAtMs = new WeakMap<NodeTracker, number>();
  /** The oldest first. */
  readonly #running = new Set<{ readonly nodeId: string; readonly startMs: number }>();
  /** The last failure of an operation that continues on another node. */
  readonly #retried = new Map<unknown, Problem>();
  #isClosed = false;

  constructor(context: Context, spec: IdentifiedSpec, onlyNode?: NodeTracker) {
    this.#context = context;
    this.spec = spec;
    this.#onlyNode = onlyNode;
  }

  /** Set while an operation is slow, so that a finding need not wait for all deadlines. */
  get problem(): Problem | undefined {
    const [oldest] = this.#running;
    const [retried] = this.#retried.values();
    if (oldest === undefined || retried !== undefined) return retried;
    const waitedMs = this.#context.monotonicMs() - oldest.startMs;
    if (waitedMs < limits.slowCallMs) return undefined;
    const message = `node [${oldest.nodeId}]: the repository does not respond`;
    return { message, sinceMs: this.#context.wallMs() - Math.floor(waitedMs) };
  }

  readonly read: ObjectReader = async (key) => {
    const { content, fault } = await this.#onAnyNode((call) =>
      call({ action: "ACTION_READ", key }),
    );
    if (fault === "") return content;
    const isKnown = fault === "missing" || fault === "damaged";
    throw new BadObjectError(key, isKnown ? fault : "from a newer release");
  };

  /** True for a damaged object, too. */
  async has(key: string): Promise<boolean> {
    const { fault } = await this.#onAnyNode((call) => call({ action: "ACTION_READ", key }));
    return fault !== "missing";
  }

  async write(key: string, content: Uint8Array = new Uint8Array()): Promise<void> {
    await this.#onAnyNode((call) => call({ action: "ACTION_WRITE", key, content }));
  }

  /** Fails unless the folder of this cluster has its format and its ID. */
  async check(): Promise<void> {
    await this.#onAnyNode((call) => call({ action: "ACTION_CHECK" }));
  }

  list(folder: string, depth: "shallow" | "deep"): Promise<string[]> {
    const first = { action: "ACTION_LIST", key: folder, is_shallow: depth === "shallow" } as const;
    return this.#onAnyNode(async (call) => {
      const keys: string[] = [];
      let request: CallRepositoryRequest = first;
      while (keys.length <= limits.listedKeysCountMax) {
        const response = await call(request);
        for (const key of response.keys) keys.push(key);
        if (response.next_page === undefined) return keys;
        request = { ...first, page: response.next_page };
      }
      const text = `[${folder}] has over ${limits.listedKeysCountMax} objects; use a new location`;
      throw new MasterError("repository_failed", text);
    });
  }

  /** Deletes an object or a folder, and returns the number of objects. */
  async delete(
    key: string,
    action: "ACTION_DELETE" | "ACTION_DELETE_CLUSTER" = "ACTION_DELETE",
  ): Promise<number> {
    let count = 0;
    for (;;) {
      const response = await this.#onAnyNode((call) => call({ action, key }));
      count += response.deleted_count;
      if (!response.has_more) return count;
    }
  }

  /** Returns at least one node. Nodes that have failed recently are last. */
  async nodes(): Promise<NodeTracker[]> {
    if (this.#onlyNode !== undefined) return [this.#onlyNode];
    const context = this.#context;
    const isCapable = [...context.state.nodes.values()].some((n) => hasCapability(n, "snapshots"));
    if (isCapable) await context.until(() => context.usableNodes().length > 0, limits.readyWaitMs);
    const failedAtMs = (node: NodeTracker): number => this.#failedAtMs.get(node) ?? -1;
    const nodes = context.usableNodes().sort((a, b) => failedAtMs(a) - failedAtMs(b));
    if (nodes.length > 0) return nodes;
    throw this.error(
      "no reachable data node has the capability [snapshots]; start or upgrade a quidditch-node",
    );
  }

  error(reason: string): MasterError {
    const repository = this.spec.name;
    return new MasterError("repository_failed", `[${repository}] ${reason}`, { repository });
  }

  close(): void {
    this.#isClosed = true;
  }

  async #onAnyNode<Result>(operation: (call: Call) => Promise<Result>): Promise<Result> {
    const nodes = await this.nodes();
    const sinceMs = this.#context.wallMs();
    let message = "";
    try {
      for (const node of nodes.slice(0, limits.triedNodesCountMax)) {
        try {
          return await operation((request) => this.#call(node, request));
        } catch (thrown) {
          if (!hasErrorCode(thrown, "repository_failed")) throw thrown;
          message ||= thrown.message;
          this.#failedAtMs.set(node, this.#context.monotonicMs());
          this.#retried.set(operation, { message, sinceMs });
        }
      }
    } finally {
      this.#retried.delete(operation);
    }
    throw this.error(message);
  }

  async #call(node: NodeTracker, request: CallRepositoryRequest): ReturnType<Call> {
    if (this.#isClosed) {
      const text = `repository [${this.spec.name}] has changed during the request; try again`;
      throw new MasterError("version_conflict", text);
    }
    const running = { nodeId: node.nodeId, startMs: this.#context.monotonicMs() };
    this.#running.add(running);
    try {
      const repository = wireRepository(this.spec);
      const probe = this.allowsBareProbes && { is_probe: true };
      return await this.#context.call(node, "CallRepository", { ...request, ...probe, repository });
    } finally {
      this.#running.delete(running);
    }
  }
}
