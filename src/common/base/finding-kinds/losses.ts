/** The kinds of findings about possible losses of nodes and zones. */
import type { Section } from "./section.js";

export type LossKind = "zone_loss_risk" | "node_loss_risk" | "loss_check_incomplete";

export const lossKinds: Section<LossKind> = {
  zone_loss_risk: {
    severities: ["warning", "info"],
    cause:
      "In a [simulation](node-loss.md#warnings-before-a-loss) of the loss of a zone, shards " +
      "have no copy left or cannot be placed. They have no copy left if all their copies are in " +
      "this zone, because awareness is off. They cannot be placed if the other nodes would " +
      "reach the low watermark, `max_shards` or `total_shards_per_node`. With a date in the " +
      "message, the other nodes would reach the low watermark from that day on, if disk usage " +
      "grows at its recent rate. The severity is `info` if the shards keep a copy in each " +
      "remaining zone.",
    remedy:
      "If shards have no copy left, add the label of the zones to " +
      "`cluster.routing.allocation.awareness.attributes`. Otherwise, add data nodes, delete " +
      "data, or raise the limit that rejects the copies. `quidditch-admin plan --remove-zone " +
      "LABEL=VALUE` shows the details.",
  },
  node_loss_risk: {
    severities: ["warning"],
    cause:
      "In a [simulation](node-loss.md#warnings-before-a-loss) of the loss of a data node, " +
      "shards cannot be placed, now or from the date in the message. The limits are the same as " +
      "for [`zone_loss_risk`](#zone_loss_risk).",
    remedy:
      "Add data nodes, delete data, or raise the limit that rejects the copies. " +
      "`quidditch-admin plan --remove-node NODE` shows the details.",
  },
  loss_check_incomplete: {
    severities: ["info"],
    cause: "The hourly simulation of losses reached its limit, so it skipped some nodes or zones.",
    remedy: "To check a node yourself, run `quidditch-admin plan --remove-node NODE`.",
  },
};
