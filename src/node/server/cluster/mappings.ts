/**
 * Provides the mappings of the indices that have a copy on this node. Each copy stores the mapping
 * before it starts. A later change is fetched in advance, unless the copy has already received it.
 * So writes and searches continue while the masters are down.
 */
import type { JsonObject } from "../../../common/base/canonical-json.js";
import type { Clock } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import { parseJson } from "../../../common/base/exact-number.js";
import { pause, within } from "../../../common/host/pause.js";
import type { AssembledNode } from "../../library/assembly.js";
import { ended, nodeClock } from "../../library/async.js";
import { textOf } from "../../library/call-error.js";
import type { IndexIdentity } from "../../library/engine.js";
import { indexOfCopy, type IndexView } from "../../library/routing/cluster-view.js";
import { indexLimits } from "../../search/details/limits.js";
import { type IndexRules, isRuleSetting } from "../../search/fields/index-rules.js";
import { Mapping } from "../../search/fields/mapping.js";
import { guessesWaitMs, mappingsIntervalMs, masterCallMs } from "../limits.js";

type Node = Pick<AssembledNode, "view" | "barrier" | "masters" | "copies" | "stopping">;

interface Entry {
  readonly version: number;
  readonly format: number;
  readonly mapping: Promise<IndexRules>;
  /** Undefined after a failure or a short time. At once, if the attempt before it has failed. */
  readonly briefly: Promise<IndexRules | undefined>;
  /** The last mapping that was loaded. */
  usable: { readonly version: number; readonly rules: IndexRules } | undefined;
  hasFailed: boolean;
}

export class Mappings {
  readonly #node: Node;
  readonly #clock: Clock;
  /** By index UUID. */
  readonly #entries = new Map<string, Entry>();
  /** By JSON text, so that the indices of one template share their mapping. */
  readonly #shared = new Map<string, WeakRef<IndexRules>>();
  readonly #formatChecks = new WeakMap<IndexView, Promise<unknown>>();
  readonly #parsed = new WeakMap<IndexRules, Mapping>();

  constructor(node: Node, clock: Clock = nodeClock) {
    this.#node = node;
    this.#clock = clock;
    // Each change of an index invalidates its mapping, which blocks its writes and searches.
    node.view.onIndex((index) => {
      if (this.#entries.has(index.uuid)) this.#entryOf(index);
    });
  }

  /** Returns a mapping with at least the declared fields in this node's cluster state. */
  async of({ name, uuid }: IndexIdentity): Promise<IndexRules> {
    const { view, barrier } = this.#node;
    const known = indexOfCopy(view.indices, { name, uuid });
    if (known === undefined) await barrier.onThisNode();
    else if (known.format === 1) await this.#checkFormat(known);
    const index = indexOfCopy(view.indices, { name, uuid });
    if (index === undefined) throw new Error(`index [${name}] is not in the cluster state`);
    const entry = this.#entryOf(index);
    const { usable } = entry;
    if (usable?.version === index.version) return usable.rules;
    return (await entry.briefly) ?? (await this.#older(entry, index)) ?? entry.mapping;
  }

  /** For an index without a copy on this node, a master must respond. @throws MasterError */
  async parsed(index: IndexIdentity): Promise<Mapping> {
    const rules = await this.of(index).catch((error: unknown) => {
      throw new MasterError("no_leader", `${textOf(error)}; repeat the request`);
    });
    const mapping = this.#parsed.get(rules) ?? new Mapping(rules);
    this.#parsed.set(rules, mapping);
    return mapping;
  }

  /** Runs until the node stops. */
  async keepCurrent(): Promise<void> {
    const { copies, view, stopping } = this.#node;
    while (!stopping.aborted) {
      const names = new Map(copies.all().map(({ record }) => [record.indexUuid, record.indexName]));
      for (const uuid of this.#entries.keys()) if (!names.has(uuid)) this.#entries.delete(uuid);
      for (const [text, one] of this.#shared) if (!one.deref()) this.#shared.delete(text);
      for (const [uuid, name] of names) {
        const index = view.indices.get(name);
        if (index?.uuid === uuid) await this.#entryOf(index).mapping.catch(() => undefined);
      }
      await pause(this.#clock, mappingsIntervalMs, stopping);
    }
  }

  /**
   * An index can get format 2 with its first copy, without a new version. That copy can arrive
   * before the cluster state. After a restore of the masters, the state can keep format 1.
   */
  #checkFormat(index: IndexView): Promise<unknown> {
    const { copies, barrier } = this.#node;
    const known = this.#formatChecks.get(index);
    if (known !== undefined) return known;
    const isBehind = copies.ofIndex(index.uuid).some(({ record }) => record.indexFormat === 2);
    const check = isBehind
      ? within(this.#clock, masterCallMs, ended(barrier.onThisNode()))
      : Promise.resolve();
    this.#formatChecks.set(index, check);
    return check;
  }

  /** Returns a mapping that lacks only guessed fields, for which a shard has its own guess. */
  async #older(entry: Entry, index: IndexView): Promise<IndexRules | undefined> {
    const { usable } = entry;
    if (usable !== undefined && usable.version >= index.declaredVersion) return usable.rules;
    const stored = await this.#node.copies.storedIndex(index.uuid, index.declaredVersion);
    if (!stored?.mapping_json) return undefined;
    const rules = this.#share(stored.mapping_json, index);
    // The current mapping can have arrived meanwhile.
    if (entry.usable === usable) entry.usable = { version: stored.version, rules };
    return rules;
  }

  #entryOf(index: IndexView): Entry {
    const { version, format } = index;
    const last = this.#entries.get(index.uuid);
    const known = last?.format === format ? last : undefined;
    if (known?.version === version && !known.hasFailed) return known;
    const mapping = this.#load(index);
    const waitMs = known?.hasFailed === true ? 0 : guessesWaitMs;
    const briefly = within(this.#clock, waitMs, mapping).catch(() => undefined);
    const entry: Entry = {
      version,
      format,
      mapping,
      briefly,
      usable: known?.usable,
      hasFailed: false,
    };
    this.#entries.set(index.uuid, entry);
    mapping.then(
      (rules) => (entry.usable = { version, rules }),
      () => (entry.hasFailed = true),
    );
    return entry;
  }

  /** After a restore of the masters, a copy can have a newer mapping than they have. */
  async #load(index: IndexView): Promise<IndexRules> {
    const stored = await this.#node.copies.storedIndex(index.uuid, index.version);
    const text = stored?.mapping_json || (await this.#fetch(index));
    return this.#share(text, index);
  }

  #fetch({ name, uuid, version }: IndexView): Promise<string> {
    const { masters, stopping } = this.#node;
    const request = { index_name: name, mapping_as_json: true };
    const limits = { deadlineMs: masterCallMs, signal: stopping };
    return masters
      .tryEach(async (link) => {
        const { metadata, mapping_json: json } = await link.call(
          "GetIndexMetadata",
          request,
          limits,
        );
        const isCurrent = metadata?.index_uuid === uuid && metadata.version >= version;
        if (isCurrent && json !== undefined) return json;
        throw new Error(`${link.address} has another version of the index`);
      })
      .catch((error: unknown) => {
        throw new Error(`no master has sent the mapping of [${name}]: ${textOf(error)}`);
      });
  }

  #share(text: string, index: IndexView): IndexRules {
    const { format, createdFormat, stream } = index;
    const settings = Object.fromEntries(
      Object.entries(index.settings.custom).filter(
        ([name]) => isRuleSetting(name) || Object.hasOwn(indexLimits, name),
      ),
    );
    const timestamp = stream && { timestampField: stream.timestampField };
    const others = { settings, format, createdFormat, ...timestamp };
    const key = JSON.stringify(others) + text;
    const known = this.#shared.get(key)?.deref();
    if (known !== undefined) return known;
    const rules = { mapping: parseJson(text) as JsonObject, ...others };
    this.#shared.set(key, new WeakRef(rules));
    return rules;
  }
}
