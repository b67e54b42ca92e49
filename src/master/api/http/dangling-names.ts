/**
 * Keeps a write from creating an index with the name, the stream or an alias of a dangling one,
 * which could then not be adopted as it was. An explicit request can still create it.
 */
import type { FastifyInstance } from "fastify";

import { commandFor } from "../../../common/base/text.js";
import type { ClusterState } from "../../../common/model/model.js";
import { groupByStream } from "../../../common/model/stream.js";
import { RestError } from "../../../common/rest/errors.js";
import { forWriteField } from "../../../common/rest/request-origin.js";
import { indexNamesOfAlias } from "../../state/health.js";
import { danglingOn } from "../../state/nodes/absence.js";
import { readerContext } from "../call-context.js";
import { danglingAliasesKeptMs, danglingAliasesWaitMs } from "../limits.js";
import type { AllocationDeps } from "../operations/allocation-deps.js";
import { LocalApi } from "../operations/local-api.js";
import { pause } from "../../../common/host/pause.js";
import { limitFor } from "../operations/limited-state.js";
import type { Caller } from "../../../common/security/access/callers.js";

interface Dangling {
  readonly indexName: string;
  readonly nodeId: string;
  readonly isOnline: boolean;
}

/** The names of dangling indices, by alias. */
type Aliases = ReadonlyMap<string, string>;

export function reserveDanglingNames(app: FastifyInstance, deps: AllocationDeps): void {
  const names = new DanglingNames(deps);
  app.addHook("onRequest", ({ headers, params, caller }, _reply, done) => {
    const { index } = params as { readonly index?: string };
    if (headers[forWriteField] === undefined || index === undefined) done();
    else names.errorFor(index, caller).then(done, done);
  });
}

class DanglingNames {
  readonly #deps: AllocationDeps;
  #known: { readonly atMs: number; readonly aliases: Promise<Aliases> } | undefined;

  constructor(deps: AllocationDeps) {
    this.#deps = deps;
  }

  async errorFor(name: string, caller: Caller): Promise<RestError | undefined> {
    const { state } = this.#deps.controlPlane.local();
    const limit = limitFor(caller, state);
    if (limit?.allows(name) === false) return undefined;
    if (state.indices.has(name) || indexNamesOfAlias(state, name).length > 0) return undefined;
    const all = danglingIn(state);
    let owner = all.find(
      ({ indexName }) => indexName === name || groupByStream([indexName]).has(name),
    );
    if (owner === undefined && all.some(({ isOnline }) => isOnline)) {
      const ownerName = (await this.#aliases()).get(name);
      owner = all.find(({ indexName }) => indexName === ownerName);
    }
    if (owner === undefined) return undefined;
    if (limit?.covers(owner.indexName) !== false) return reservedNameError(name, owner);
    const text = "this name belongs to a dangling index; `quidditch-admin status` shows what to do";
    return new RestError(503, "illegal_state_exception", text, { index: name });
  }

  /** Only the data nodes know them. Without their response, no alias is reserved. */
  #aliases(): Promise<Aliases> {
    const nowMs = this.#deps.clock.monotonicMs();
    if (this.#known === undefined || nowMs - this.#known.atMs > danglingAliasesKeptMs)
      this.#known = { atMs: nowMs, aliases: this.#readAliases().catch(() => new Map()) };
    return this.#known.aliases;
  }

  async #readAliases(): Promise<Aliases> {
    const { clock } = this.#deps;
    const { signal } = new AbortController();
    const context = readerContext("write", signal, clock.monotonicMs() + danglingAliasesWaitMs);
    const request = { dry_run: true, accept_data_loss: true };
    const plan = new LocalApi(this.#deps).call("AdoptAllIndices", request, context);
    const response = await Promise.race([plan, pause(clock, danglingAliasesWaitMs)]);
    return new Map(
      response?.indices.flatMap(({ aliases, index_name }) =>
        aliases.map((alias) => [alias, index_name] as const),
      ),
    );
  }
}

/** Lists the copies on running nodes first. */
function danglingIn(state: ClusterState): Dangling[] {
  const all = [...state.nodes.keys(), ...state.absences.keys()].flatMap((nodeId) => {
    const isOnline = (state.nodes.get(nodeId)?.status ?? "offline") !== "offline";
    return danglingOn(state, nodeId)
      .filter(({ indexUuid }) => !state.tombstones.has(indexUuid))
      .map(({ indexName }) => ({ indexName, nodeId, isOnline }));
  });
  return all.sort((a, b) => Number(b.isOnline) - Number(a.isOnline));
}

/** The status makes log shippers repeat the write, instead of dropping it. */
function reservedNameError(name: string, { indexName, nodeId, isOnline }: Dangling): RestError {
  const adopt = commandFor("quidditch-admin index adopt", indexName);
  const remedy = isOnline
    ? `To use its documents again: \`${adopt}\`. To delete them: ` +
      `\`${commandFor("quidditch-admin index discard", indexName, "--accept-data-loss")}\``
    : `Start that node, and run \`${adopt}\`. If it is lost for good: ` +
      `\`${commandFor("quidditch-admin node remove", nodeId)}\``;
  const text = `this name belongs to the dangling index [${indexName}] on data node [${nodeId}]. ${remedy}`;
  return new RestError(503, "illegal_state_exception", text, { index: name });
}
