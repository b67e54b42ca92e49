/**
 * Clients that write, replace, delete and read a few documents through any quidditch-node. At the
 * end, their history must be linearizable, and all copies of a shard must be equal.
 */
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";

import { assertDefined } from "../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import { Connection } from "../../../src/node/server/database/connection.js";
import { databaseNameOf } from "../../../src/node/server/database/files.js";
import { readState } from "../../../src/node/server/format-2/rows.js";
import { checkLinearizable } from "../linearizability/checker.js";
import { explain } from "../linearizability/explain.js";
import { neverReturned, type Operation } from "../linearizability/model.js";
import { documentModel } from "../../sim/replication/document-model.js";
import type { DocumentAnswer, DocumentCall } from "../../sim/replication/document-model.js";
import { JsonClient } from "../../support/node/json-client.js";
import { storedContents } from "../../support/node/stored-contents.js";
import { eventually } from "../../support/processes.js";
import { createOnce, setReplicasOnce } from "./calls.js";
import { type ChaosCluster, grpcAddress } from "./cluster.js";
import type { ChaosDataNodes } from "./data-nodes.js";
import { answerOf, type DocumentBody, requestOf } from "./document-calls.js";
import { activeIdsCount, backOffMs, callsPerIdMax, healWithinMs } from "./limits.js";
import { httpClientsCount, httpTimeoutMs, rewritePauseMs, thinkMs } from "./limits.js";
import type { Recorder } from "./recorder.js";
import { isSameShard, replicatedShards, type ShardPlace } from "./shard-routing.js";
import { Transfers } from "./transfers.js";
import { createLimitedToken, leakOf } from "./limited-token.js";
import { PageReader } from "./page-reader.js";

/** Numbers of replicas. With two, a shard survives a second promotion. */
const indices = { paired: 1, tripled: 2 };
const actions: readonly DocumentCall["action"][] = [
  ...(["read", "read", "read", "index", "index", "delete", "delete"] as const),
  ...(["create", "update", "upsert"] as const),
];

/** Each document has this word. */
const countLine = (index: string): string => `GET /${index}/_count?q=word`;

export interface HttpDocumentsDeps {
  readonly cluster: ChaosCluster;
  readonly nodes: ChaosDataNodes;
  readonly recorder: Recorder;
  readonly directory: string;
  readonly seed: number;
}

export class HttpDocuments {
  readonly #deps: HttpDocumentsDeps;
  readonly #random: Random;
  readonly #transfers: Transfers;
  readonly #pageReader: PageReader;
  readonly #client = new JsonClient(httpTimeoutMs);
  readonly #history: Operation<DocumentCall, DocumentAnswer>[] = [];
  /** The last term and sequence number that a client has seen, by ID. */
  readonly #stamps = new Map<string, string>();
  readonly #findings = new Set<string>();
  #callsCount = 0;
  #sealedCopiesCount = 0;
  #verdict = "";

  constructor(deps: HttpDocumentsDeps) {
    this.#deps = deps;
    this.#random = createRandom(deps.seed);
    this.#transfers = new Transfers(deps.nodes, deps.directory, deps.seed);
    this.#pageReader = new PageReader(deps.nodes, deps.seed);
  }

  /** Responses that no fault explains. */
  get findings(): readonly string[] {
    return [...this.#findings];
  }

  get acknowledgedCount(): number {
    return this.#countOf("created") + this.#countOf("updated") + this.#countOf("deleted");
  }

  async prepare(): Promise<void> {
    const member = assertDefined(this.#deps.cluster.members[0], "a cluster has members");
    const { recorder } = this.#deps;
    for (const [name, replicasCount] of Object.entries(indices)) {
      if (await createOnce(grpcAddress(member.place), { recorder, name, replicasCount })) continue;
      throw new Error(`the index ${name} was not created`);
    }
    const endpoint = grpcAddress(member.place);
    const secret = await createLimitedToken(endpoint, "writer", Object.keys(indices));
    this.#client.headers = { authorization: `Bearer ${secret}` };
    await this.#pageReader.prepare(endpoint);
    await this.#untilStarted();
  }

  async run(stop: AbortSignal): Promise<void> {
    const runClient = async (_: unknown, client: number): Promise<void> => {
      while (!stop.aborted) {
        const answer = await this.#call(client, this.#nextCall());
        await wait(answer === undefined ? backOffMs : thinkMs);
      }
    };
    const clients = Array.from({ length: httpClientsCount }, runClient);
    await Promise.all([
      ...clients,
      this.#transfers.run(stop),
      this.#pageReader.run(stop),
      this.#rewrite(stop),
      this.#addCopies(stop),
    ]);
  }

  /** Each write has a new key, so these requests rewrite and search segments with many keys. */
  async #rewrite(stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      await wait(rewritePauseMs);
      const index = this.#anyOf(Object.keys(indices));
      const leak = await leakOf(this.#client, this.#anyUrl(), Object.keys(indices));
      if (leak !== undefined) this.#findings.add(leak);
      for (const line of [`POST /${index}/_forcemerge?only_expunge_deletes`, countLine(index)]) {
        const response = await this.#client.send(this.#anyUrl(), line).catch(() => undefined);
        if (response?.status === 400 || response?.status === 500)
          this.#findings.add(`a node responded to ${line} with ${JSON.stringify(response)}`);
      }
    }
  }

  /** Each further replica is an empty copy, which receives an image during the faults. */
  async #addCopies(stop: AbortSignal): Promise<void> {
    for (let round = 1; !stop.aborted; round++) {
      await wait(rewritePauseMs);
      const { cluster, recorder } = this.#deps;
      const change = { mark: `round-${round}`, replicasCount: indices.paired + (round % 2) };
      const { place } = this.#anyOf(cluster.members);
      await setReplicasOnce(grpcAddress(place), { recorder, name: "paired" }, change);
    }
  }

  get #imagesCount(): number {
    const { nodes } = this.#deps;
    return nodes.all.reduce((sum, node) => sum + nodes.countInLog(node, "image-received"), 0);
  }

  async #countInAllFields(): Promise<number | undefined> {
    type Counted = { readonly count: number; readonly _shards?: { readonly failed: number } };
    const line = countLine(Object.keys(indices).join());
    const response = await this.#client.send<Counted>(this.#anyUrl(), line);
    return response?.body._shards?.failed === 0 ? response.body.count : undefined;
  }

  /** Reads each document once more, kills the nodes, and returns the problems. */
  async check(): Promise<readonly string[]> {
    const [ofTransfers] = await Promise.all([this.#transfers.check(), this.#untilStarted()]);
    const ofPage = await this.#pageReader.check();
    for (const problem of [...ofTransfers, ...ofPage]) this.#findings.add(problem);
    let presentCount = 0;
    for (const id of new Set(this.#history.map(({ input }) => input.id))) {
      const call = { action: "read", id, text: "", expected: undefined } as const;
      const { result } = await eventually(`${id} is read`, () => this.#call(0, call), healWithinMs);
      if (result === "found") presentCount += 1;
    }
    const count = await eventually(
      "a search succeeds",
      () => this.#countInAllFields(),
      healWithinMs,
    );
    if (count !== presentCount)
      this.#findings.add(`a search in all fields finds ${count} of ${presentCount} documents`);
    const problems = await this.#compareCopies(await this.#untilStarted(), presentCount);
    const result = checkLinearizable(documentModel, this.#history);
    this.#verdict = `${result.verdict} for ${String(result.partitionsCount)} IDs`;
    if (result.counterexample === undefined) return problems;
    const lines = explain(documentModel, result.counterexample);
    return [...problems, [`the documents are ${result.verdict}`, ...lines].join("\n")];
  }

  summary(): string {
    const results = ["created", "updated", "deleted", "conflict", "found", "missing", undefined];
    const counts = results.map((one) => `${String(this.#countOf(one))} ${one ?? "unknown"}`);
    const sealed = `${String(this.#sealedCopiesCount)} copies have sealed segments; ${String(this.#imagesCount)} images`;
    const documents = `documents: ${counts.join(", ")}; ${this.#verdict}; ${sealed}`;
    return [documents, this.#transfers.summary(), this.#pageReader.summary()].join("\n");
  }

  close(): void {
    this.#client.close();
  }

  #untilStarted(): Promise<ShardPlace[]> {
    const probe = async (): Promise<ShardPlace[]> => {
      const all = await replicatedShards(this.#deps.cluster);
      const shards = all.filter(({ index }) => index in indices);
      if (shards.every(({ started, copiesCount }) => started.length === copiesCount)) return shards;
      throw new Error(JSON.stringify(shards));
    };
    return eventually("all copies are started", probe, healWithinMs);
  }

  async #compareCopies(shards: readonly ShardPlace[], presentCount: number): Promise<string[]> {
    const dataDirs = await this.#deps.nodes.killAndCopy();
    const stored = await storedContents([...dataDirs.values()], (index) => index in indices);
    const problems: string[] = [];
    this.#sealedCopiesCount = stored.filter(
      ({ folder, hasStore }) => hasStore && hasSealed(folder),
    ).length;
    if (this.#sealedCopiesCount === 0) problems.push("no copy has sealed a segment");
    if (this.#imagesCount === 0) problems.push("no copy has received an image");
    let storedCount = 0;
    for (const shard of shards) {
      const copies = shard.started.map((nodeId) =>
        stored.find((one) => isSameShard(one, shard) && one.dataDir === dataDirs.get(nodeId)),
      );
      storedCount += copies[0]?.documentsCount ?? 0;
      if (copies.every((copy) => copy !== undefined && copy.hash === copies[0]?.hash)) continue;
      problems.push(`the copies of ${JSON.stringify(shard)} differ: ${JSON.stringify(copies)}`);
    }
    if (storedCount === presentCount) return problems;
    const text = `the shards have ${String(storedCount)} documents, not ${String(presentCount)}`;
    return [...problems, text];
  }

  /** The IDs change gradually, because the work of the checker grows with the calls for each. */
  #nextCall(): DocumentCall {
    this.#callsCount += 1;
    const first = Math.floor(this.#callsCount / callsPerIdMax);
    const number = first + this.#random.below(activeIdsCount);
    const names = Object.keys(indices);
    const id = `${String(names[number % names.length])}/${String(Math.floor(number / 2))}`;
    const action = this.#anyOf(actions);
    const isConditional = (action === "index" || action === "delete") && this.#random.below(3) < 1;
    const expected = isConditional ? this.#stamps.get(id) : undefined;
    return { action, id, text: `w${String(this.#callsCount)}`, expected };
  }

  async #call(client: number, input: DocumentCall): Promise<DocumentAnswer | undefined> {
    const calledAt = performance.now();
    const answer = await this.#send(input);
    if (answer === "failed" || (answer === "unknown" && input.action === "read")) return undefined;
    const output = answer === "unknown" ? undefined : answer;
    const returnedAt = output === undefined ? neverReturned : performance.now();
    this.#history.push({ client, input, output, calledAt, returnedAt });
    if (output !== undefined && output.stamp !== "") this.#stamps.set(input.id, output.stamp);
    return output;
  }

  async #send(call: DocumentCall): Promise<DocumentAnswer | "failed" | "unknown"> {
    const sending = this.#client.send<DocumentBody>(this.#anyUrl(), ...requestOf(call));
    const response = await sending.catch(() => "unknown" as const);
    if (response === undefined || response === "unknown") return response ?? "failed";
    const answer = answerOf(response);
    if (answer !== "unexpected") return answer;
    this.#findings.add(`a node responded to ${call.action} with ${JSON.stringify(response)}`);
    return "unknown";
  }

  #countOf(result: string | undefined): number {
    return this.#history.filter(({ output }) => output?.result === result).length;
  }

  #anyUrl(): string {
    return this.#anyOf(this.#deps.nodes.all).url;
  }

  #anyOf<Item>(items: readonly Item[]): Item {
    return assertDefined(items[this.#random.below(items.length)], "the list is not empty");
  }
}

/** Throws unless the copy has format 2. */
function hasSealed(folder: string): boolean {
  const connection = new Connection(join(folder, "store", databaseNameOf(2)));
  try {
    return readState(connection).root.layout !== undefined;
  } finally {
    connection.database.close();
  }
}
