/** Disk format 2 and guessed fields in the mode `documents`: their steps and their checks. */
import { hashOf } from "../../../src/common/base/persistent-map.js";
import type { Random } from "../../../src/common/base/random.js";
import type { StoredCopy } from "../../../src/node/library/replication/stored-copy.js";
import type { Change } from "../../../src/master/state/changes.js";
import { markOf } from "../../../src/master/state/mappings/guess-marks.js";
import { typeOf } from "../../../src/master/state/mappings/mapping.js";
import { type IndexRecord, isActive } from "../../../src/common/model/model.js";
import { featureVersionMax, featureVersions } from "../../../src/master/state/versions.js";
import { lackedFields, mappedFields } from "../../support/node-library/guessing.js";
import { LibraryNode } from "../../support/node-library/library-node.js";
import { between, chance, pick, streamOf } from "../seeded.js";
import { checkStoreRecords } from "./empty-copies.js";
import { runFault } from "./faults.js";
import { indexName, type Scene } from "./scene.js";

/** The cluster starts with format 2, or gets it when the masters or the nodes are upgraded. */
export type FormatStory = "newCluster" | "mastersLast" | "nodesLast";

const fieldsCount = 40;
const healingMsMax = 300_000;

export const requiredOfFormats: readonly string[] = [
  "index switched",
  "field guessed",
  "field mixed",
  "guess replaced",
  "older node",
  "format 3",
  "recovery: later stored page",
  "recovery: later image part",
  "recovery: damaged image part",
  "log: conversion-failed",
];

/** The other seeds cover an engine without format 2. A calm run restarts no node. */
export function drawFormatStory(seed: number, isCalm: boolean): FormatStory | undefined {
  if (seed % 3 !== 0) return undefined;
  return pick(streamOf(seed, "format story"), [
    "newCluster",
    "mastersLast",
    isCalm ? "mastersLast" : "nodesLast",
  ] as const);
}

function fieldOf(body: string): readonly string[] {
  const hash = hashOf(body) >>> 0;
  return [`g${hash % fieldsCount}`, hash % 7 < 2 ? "keyword" : "long"];
}

export class Formats {
  readonly #scene: Scene;
  readonly #story: FormatStory;
  readonly #random: Random;
  /** A node without format 2 that joins after the switch. */
  #older: LibraryNode | undefined;

  constructor(scene: Scene, story: FormatStory, seed: number) {
    this.#scene = scene;
    this.#story = story;
    this.#random = streamOf(seed, "formats");
    if (story !== "nodesLast") for (const node of scene.nodes) this.#install(node);
  }

  get firstFeatureVersion(): number {
    return this.#story === "mastersLast" ? featureVersions.diskFormats - 1 : featureVersionMax;
  }

  async runInStorm(): Promise<void> {
    const scene = this.#scene;
    const { stormMs } = scene.config;
    const endMs = scene.nowMs + stormMs;
    while (scene.nowMs < endMs) {
      await scene.wait(between(this.#random, 0, stormMs / 10));
      await this.#step();
    }
    for (const node of scene.nodes) node.lacksSpaceToConvert = false;
    this.#older?.crash("process");
  }

  /** Completes the upgrade after the storm. */
  async upgradeAll(): Promise<void> {
    const scene = this.#scene;
    await scene.propose({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    for (const node of scene.nodes) if (node.format2 === undefined) this.#upgrade(node);
    if (this.#older !== undefined)
      await scene.propose({ kind: "node.unregister", nodeId: this.#older.nodeId });
  }

  /** Without faults, each index switches, and gets the fields of all its documents. */
  async checkHealing(): Promise<void> {
    const scene = this.#scene;
    const problems = (): string[] =>
      scene.state.indices.sortedValues().flatMap((index) => this.#problemsOf(index));
    const endMs = scene.nowMs + healingMsMax;
    while (problems().length > 0 && scene.nowMs < endMs) if (await scene.pass(1000)) return;
    const [problem] = problems();
    if (problem !== undefined) scene.findings.add("format healing", problem);
  }

  check(change: Change): void {
    const { cluster, findings } = this.#scene;
    if (change.kind === "shard") {
      const isOnOlder = change.after?.copies.some(({ nodeId }) => nodeId === this.#older?.nodeId);
      findings.expect(isOnOlder !== true, "older node", () => "it gets a copy of a switched index");
    }
    if (change.kind !== "index" || change.before === undefined || change.after === undefined)
      return;
    const kind = cluster.plane.appliedCommands.at(-1)?.kind;
    if (kind === "index.switchFormat") this.#checkSwitch(change.after);
    if (kind !== "index.reconcile")
      this.#checkFields(change.before, change.after, kind === "index.mappings");
  }

  async #step(): Promise<void> {
    const [scene, random] = [this.#scene, this.#random];
    pick(random, scene.nodes).lacksSpaceToConvert = chance(random, 0.2);
    if (chance(random, 0.3)) {
      const isFirst = scene.state.featureVersion < featureVersions.diskFormats;
      const featureVersion = isFirst ? featureVersions.diskFormat3 - 1 : featureVersionMax;
      await scene.propose({ kind: "cluster.upgrade", featureVersion });
    }
    const old = scene.nodes.find((node) => node.format2 === undefined && node.isUp);
    if (old !== undefined) {
      runFault(scene, "upgrade of a node", () => {
        this.#upgrade(old);
        return scene.wait(1000);
      });
    }
    const field = { [`g${random.below(fieldsCount)}`]: { type: pick(random, ["long", "ip"]) } };
    if (chance(random, 0.4))
      await scene.propose({
        kind: "index.mappings",
        name: indexName,
        mapping: JSON.stringify({ properties: field }),
      });
    if (scene.index.formats === undefined || this.#older !== undefined || chance(random, 0.7))
      return;
    scene.coverage.count("older node");
    this.#older = new LibraryNode(scene.cluster, { ...scene.config, nodeId: "older" });
    scene.start(this.#older);
  }

  #install(node: LibraryNode): void {
    const onUnmarked = (): void => {
      this.#scene.findings.add("directory mark", `${node.nodeId} writes format 2 without it`);
    };
    const onFormat3 = (): void => {
      const { findings, coverage, cluster } = this.#scene;
      coverage.count("format 3");
      const isFinished =
        this.firstFeatureVersion >= featureVersions.diskFormat3 ||
        cluster.plane.appliedCommands.some(
          (one) =>
            one.kind === "cluster.upgrade" && one.featureVersion >= featureVersions.diskFormat3,
        );
      findings.expect(isFinished, "way back", () => `${node.nodeId} uses format 3 too early`);
      findings.expect(
        node.markedFormat === 3,
        "directory mark",
        () => `${node.nodeId} lacks that of format 3`,
      );
    };
    checkStoreRecords(this.#scene, node);
    node.format2 = {
      fieldOf,
      onUnmarked,
      onFormat3,
      hasImages: chance(this.#random, 0.75),
      conversionMs: pick(this.#random, [50, 2000, 12_000]),
    };
  }

  #upgrade(node: LibraryNode): void {
    const scene = this.#scene;
    this.#checkWayBack();
    scene.note(`${node.nodeId} is upgraded`);
    this.#install(node);
    node.crash("process");
    scene.start(node);
  }

  /** A node that has never left has prevented format 2 until now. */
  #checkWayBack(): void {
    const { nodes, cluster, findings } = this.#scene;
    const hasLeft = ({ nodeId }: LibraryNode): boolean =>
      cluster.plane.appliedCommands.some(
        (one) => one.kind === "node.verdict" && one.nodeId === nodeId && one.status === "offline",
      );
    const old = nodes.find((node) => node.format2 === undefined && !hasLeft(node));
    const marked = old && nodes.find(({ isMarked }) => isMarked);
    findings.expect(
      !marked,
      "way back",
      () => `${marked?.nodeId} has not waited for ${old?.nodeId}`,
    );
  }

  #checkSwitch(index: IndexRecord): void {
    const { coverage, findings, hasOldDisk } = this.#scene;
    coverage.count("index switched");
    const old = this.#copiesOf(index).find(({ copy }) => copy.log.format === 1);
    findings.expect(
      !old || hasOldDisk,
      "switch",
      () => `${old?.node.nodeId} has an in-sync copy of format 1`,
    );
  }

  #checkFields(before: IndexRecord, after: IndexRecord, isRequest: boolean): void {
    if (before.mappings === after.mappings) return;
    const { coverage, findings } = this.#scene;
    const [old, fields] = [mappedFields(before), mappedFields(after)];
    if (!isRequest) coverage.count("field guessed");
    for (const [name, was] of Object.entries(old)) {
      const is = fields[name] ?? {};
      const isGuessed = markOf(was) !== undefined;
      if (markOf(was) === "true" && markOf(is) === "mixed") coverage.count("field mixed");
      if (typeOf(was) === typeOf(is) && isGuessed === (markOf(is) !== undefined)) continue;
      coverage.count("guess replaced");
      findings.expect(
        isRequest && isGuessed,
        "guess",
        () => `${name} has become ${JSON.stringify(is)}`,
      );
    }
  }

  #problemsOf(index: IndexRecord): string[] {
    if (index.formats === undefined) return [`${index.name} has not switched`];
    if (this.#story === "newCluster" && index.formats.created !== 2)
      return [`${index.name} counts as converted`];
    return this.#copiesOf(index).flatMap(({ node, copy }) => {
      if (copy.log.format === 1) return [`${node.nodeId} has not converted ${copy.key}`];
      return [...(node.storeOf(copy)?.documents.values() ?? [])]
        .flatMap(({ body }) =>
          body ? lackedFields(index, fieldOf(Buffer.from(body).toString())) : [],
        )
        .map(({ name }) => `the mapping of ${index.name} lacks ${name}, or its mark`);
    });
  }

  /** Returns the open copies that are active. */
  #copiesOf({ shards }: IndexRecord): { readonly node: LibraryNode; readonly copy: StoredCopy }[] {
    const ids = shards.flatMap(({ copies }) =>
      copies.filter(isActive).map((one) => one.allocationId),
    );
    return this.#scene.nodes.flatMap((node) =>
      node.copies
        .filter((copy) => copy.readable && ids.includes(copy.record.allocationId))
        .map((copy) => ({ node, copy })),
    );
  }
}
