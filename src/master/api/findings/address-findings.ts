/** The finding for data nodes whose new address Go coordination nodes do not know. */
import { type Finding, newFinding } from "../../../common/base/finding.js";
import { delaysEndMs, isRecent } from "../../state/nodes/coordination-nodes.js";
import { addressOf } from "../../state/nodes/node-attributes.js";
import type { ClusterFacts } from "./facts.js";
import { listed } from "../words.js";

export function addressFindings({
  state,
  nowMs,
}: Pick<ClusterFacts, "state" | "nowMs">): Finding[] {
  if (nowMs >= delaysEndMs(state)) return [];
  const nodes = state.nodes.sortedValues().filter((node) => isRecent(node.addressChange, nowMs));
  const [first] = nodes;
  if (first === undefined) return [];
  const subjects = nodes.map(({ nodeId }) => nodeId);
  const text =
    nodes.length === 1
      ? `Data node ${first.nodeId} has moved from ${first.addressChange?.from ?? ""} to ${addressOf(first)}`
      : `Data nodes ${listed(subjects)} have new addresses`;
  return [
    newFinding("node_address_changed", {
      subjects,
      text,
      consequences: [
        "Go coordination nodes keep the old address, so their searches silently omit the primaries there",
      ],
      advice:
        "Restart all Go coordination nodes. This finding ends when one of them calls the new address, or after a day",
      commands: ["node list"],
    }),
  ];
}
