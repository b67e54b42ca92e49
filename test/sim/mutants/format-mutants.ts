/** Bugs in conversions, guessed fields and stored pages, which the mode `documents` must find. */
import type { Mutant } from "./mutant.js";

const bugs: readonly Omit<Mutant, "mode" | "seedsMax">[] = [
  {
    name: "switch-ignores-replicas",
    needs: "mastersLast",
    file: "data-nodes/format-switcher.ts",
    find: "entry?.diskFormat === 2",
    replace: 'entry?.diskFormat === 2 || copy.role === "replica"',
    foundBy: "switch",
  },
  {
    name: "conversion-precedes-the-mark",
    needs: "mastersLast",
    file: "node-library/replication/conversions.ts",
    find: "await directory.mark();",
    replace: "",
    foundBy: "directory mark",
  },
  {
    name: "failed-conversion-is-not-repeated",
    needs: "mastersLast",
    file: "node-library/replication/conversions.ts",
    find: "retryAtMs(copy) <= nowMs",
    replace: "retryAtMs(copy) === 0",
    foundBy: "format healing",
  },
  {
    name: "format-ignores-older-nodes",
    needs: "nodesLast",
    file: "state/nodes/disk-formats.ts",
    find: "awaited.get(node.engineKind)?.push(node.nodeId);",
    replace: "",
    foundBy: "way back",
  },
  {
    name: "older-node-gets-a-switched-copy",
    needs: "newCluster",
    file: "state/nodes/disk-formats.ts",
    find: "&& !hasFormat2(node)",
    replace: "&& false",
    foundBy: "older node",
  },
  {
    name: "later-guess-wins",
    needs: "newCluster",
    file: "state/mappings/growing-mapping.ts",
    find: "return guess.isMixed && this.#markAsMixed(known);",
    replace: 'return guess.mapping !== "" && this.#insert(parent, path.slice(at), guess);',
    foundBy: "guess",
  },
  {
    name: "store-is-scanned-only-once",
    needs: "newCluster",
    file: "node-library/replication/guessed-fields.ts",
    find: "last.generation !== queue.generation",
    replace: "false",
    foundBy: "format healing",
  },
  {
    name: "adoption-forgets-the-format",
    needs: "newCluster",
    file: "api/operations/adoption-plan.ts",
    find: "...(formats && { formats }),",
    replace: "",
    foundBy: "format healing",
  },
  {
    name: "stored-snapshot-skips-entries",
    needs: "newCluster",
    file: "node-library/replication/shard-log.ts",
    find: "if (storedCursor !== undefined) return false;",
    replace: "",
    foundBy: "copies",
  },
  {
    name: "stored-snapshot-keeps-old-documents",
    needs: "newCluster",
    file: "node-library/replication/recovery.ts",
    find: ' && (await store.scan("", 1)).length === 0',
    replace: "",
    foundBy: "copies",
  },
];

export const formatMutants: readonly Mutant[] = bugs.map((bug) => ({
  ...bug,
  mode: "documents",
  seedsMax: 300,
}));
