/** The machines of the data nodes in a disaster, and the copies that are really on their disks. */
import { dirname, join } from "node:path";

import type { LibraryNode } from "../../../support/node-library/library-node.js";
import {
  type MemoryStore,
  newStore,
  storeFile,
} from "../../../support/node-library/memory-engine.js";
import type { Scene } from "../scene.js";

export interface DiskCopy {
  readonly node: LibraryNode;
  readonly indexUuid: string;
  readonly shard: number;
  readonly primaryTerm: number;
  readonly store: MemoryStore;
  /** Text of the stored record of the index. */
  readonly indexText: string;
}

interface UnmountedVolume {
  readonly copies: readonly DiskCopy[];
  readonly mount: () => void;
}

export class Disks {
  /** IDs that no node will use again. */
  readonly formerNodeIds: string[] = [];
  readonly #scene: Scene;
  readonly #unmounted = new Map<LibraryNode, UnmountedVolume>();
  readonly #images = new Map<LibraryNode, () => void>();

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  /** Includes stopped nodes and unmounted volumes. */
  get copies(): DiskCopy[] {
    const hidden = [...this.#unmounted.values()].flatMap(({ copies }) => copies);
    return [...this.#scene.nodes.flatMap(copiesOn), ...hidden];
  }

  /** The copies on running nodes. */
  get reachableCopies(): DiskCopy[] {
    return this.#scene.nodes.filter(({ isUp }) => isUp).flatMap(copiesOn);
  }

  get isWhole(): boolean {
    return this.#unmounted.size === 0 && this.#scene.nodes.every(({ isUp }) => isUp);
  }

  isMounted(node: LibraryNode): boolean {
    return !this.#unmounted.has(node);
  }

  rename(node: LibraryNode, nodeId: string): void {
    this.#restart(node, `is renamed to ${nodeId}`, () => {
      this.formerNodeIds.push(node.nodeId);
      node.nodeId = nodeId;
    });
  }

  /** The node starts with an empty directory in place of its volume. */
  unmount(node: LibraryNode): void {
    this.#restart(node, "starts without its volume", () => {
      this.#unmounted.set(node, { copies: copiesOn(node), mount: node.files.hideFiles() });
    });
  }

  /** Hides what the node has stored without its volume. */
  mount(node: LibraryNode): void {
    this.#restart(node, "gets its volume back", () => {
      this.#unmounted.get(node)?.mount();
      this.#unmounted.delete(node);
    });
  }

  erase(node: LibraryNode): void {
    this.#restart(node, "gets an empty disk", () => {
      node.files.wipe();
    });
  }

  takeImage(node: LibraryNode): void {
    this.#images.set(node, node.takeImage());
  }

  /** The nodes of which an image exists. */
  get imagedNodes(): LibraryNode[] {
    return [...this.#images.keys()];
  }

  resetToImage(node: LibraryNode): void {
    this.#restart(node, "gets an old image of its disk", () => this.#images.get(node)?.());
  }

  #restart(node: LibraryNode, text: string, change: () => void): void {
    this.#scene.note(`${node.nodeId} ${text}`);
    node.crash("process");
    change();
    this.#scene.start(node);
  }
}

function copiesOn(node: LibraryNode): DiskCopy[] {
  const { files, stores } = node;
  const records = files.paths().filter((path) => /\/i-[^/]+\/shard\.json$/.test(path));
  return records.flatMap((path) => {
    const textOf = (name: string): string | undefined =>
      files.peek(join(dirname(path), name))?.toString();
    const { record } = JSON.parse(textOf("shard.json") ?? "") as { record: DiskCopy };
    const store =
      stores[Number(textOf(join("store", storeFile)))] ??
      ("hasStore" in record ? newStore(2) : undefined);
    const { indexUuid, shard, primaryTerm } = record;
    const indexText = textOf("index.json") ?? "";
    return store === undefined ? [] : [{ node, indexUuid, shard, primaryTerm, store, indexText }];
  });
}
