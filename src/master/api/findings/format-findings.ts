/** Findings about the conversion to disk format 2, and about guessed fields. */
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { sortedStrings } from "../../../common/base/sorted.js";
import type { Steps } from "../../../common/base/steps.js";
import { markOf } from "../../state/mappings/guess-marks.js";
import { allFields } from "../../state/mappings/mapping-references.js";
import { mappingTreeSteps } from "../../state/mappings/mapping.js";
import { isRunning } from "../../state/nodes/absence.js";
import type { ClusterState, IndexSettings, Mappings } from "../../../common/model/model.js";
import { nodesWithoutFormat2 } from "../../state/nodes/disk-formats.js";
import { counted, listed, shardText } from "../words.js";
import type { ClusterFacts } from "./facts.js";

const namedIndicesMax = 20;

export function formatFindings(facts: ClusterFacts): Finding[] {
  return [...delayFindings(facts), ...failureFindings(facts), ...mixedFindings(facts)];
}

function delayFindings({ state }: ClusterFacts): Finding[] {
  const subjects = sortedStrings([...nodesWithoutFormat2(state).values()].flat());
  if (subjects.length === 0) return [];
  const names = subjects.map((id) => (isRunning(state, id) ? id : `${id} (down)`));
  return [
    newFinding("conversion_delayed", {
      subjects,
      text: `Disk format 2 waits for ${counted(subjects.length, "data node")}: ${listed(names)}`,
      consequences: ["No index switches to format 2, and new indices get format 1"],
      advice: "Upgrade and start these nodes, or remove those that will not return",
      commands: ["node list"],
    }),
  ];
}

function failureFindings({ dataNodes }: ClusterFacts): Finding[] {
  const failures = sortedStrings(dataNodes.keys()).flatMap((nodeId) => {
    const copy = dataNodes
      .get(nodeId)
      ?.unconverted?.find((one) => one.conversionProblem !== undefined);
    return copy === undefined ? [] : [{ nodeId, ...copy }];
  });
  const [first] = failures;
  if (first === undefined) return [];
  const { nodeId, indexName, shard, conversionProblem = "" } = first;
  const subjects = failures.map((one) => one.nodeId);
  return [
    newFinding("conversion_failed", {
      subjects,
      text: `${nodeId} cannot convert ${shardText(indexName, shard)} to disk format 2: ${conversionProblem}`,
      consequences:
        subjects.length > 1 ? [`Conversions also fail on ${listed(subjects.slice(1))}`] : [],
      advice: "Remove the cause. The node tries again automatically",
      commands: ["shard recoveries"],
    }),
  ];
}

function mixedFindings({ mixedFields }: ClusterFacts): Finding[] {
  if (mixedFields === undefined || mixedFields.size === 0) return [];
  const subjects = sortedStrings(mixedFields.keys()).slice(0, namedIndicesMax);
  const [first = ""] = subjects;
  const indices = counted(mixedFields.size, "index has", "indices have");
  return [
    newFinding("mixed_fields", {
      subjects,
      text: `${indices} values that do not fit the guessed type of their field: ${listed(mixedFields.get(first) ?? [])} in ${first}`,
      consequences: ["A query or sort by the guessed type can omit these values"],
      advice:
        `If a field has only plain values, declare a type that fits all with PUT /${first}/_mapping, ` +
        "such as keyword. If it also has objects, leave it guessed: a declared type would reject them",
    }),
  ];
}

/** The key is the settings of an index, because each change of a shard replaces its record. */
const checked = new WeakMap<
  IndexSettings,
  { readonly mappings: Mappings; readonly names: readonly string[] }
>();

export function* findMixedFields({
  indices,
}: ClusterState): Steps<ReadonlyMap<string, readonly string[]>> {
  const found = new Map<string, readonly string[]>();
  for (const { name, settings, mappings, formats } of indices.values()) {
    if (formats === undefined) continue;
    const known = checked.get(settings);
    const names = known?.mappings === mappings ? known.names : yield* mixedNamesIn(mappings);
    checked.set(settings, { mappings, names });
    if (names.length > 0) found.set(name, names);
    yield;
  }
  return found;
}

function* mixedNamesIn(mappings: Mappings): Steps<readonly string[]> {
  if (typeof mappings !== "string" || !mappings.includes('"guessed":"mixed"')) return [];
  const names: string[] = [];
  for (const { name, field } of allFields(yield* mappingTreeSteps(mappings))) {
    if (markOf(field) === "mixed") names.push(name);
    yield;
  }
  return names;
}
