/** Events that a large batch of the mode `kubernetes` must contain. */
import { requiredOfNewIndices } from "../coverage.js";
import { apiFaultKinds } from "./config.js";

export const requiredOfKubernetes: readonly string[] = [
  ...apiFaultKinds.map((kind) => `fault: ${kind}`),
  ...requiredOfNewIndices,
  "leader elected",
  "epoch begun",
  "transfer done",
  "master stopped in good order",
  "snapshot named",
  "place written over",
  "log: snapshot-restored",
  "wire: request lost",
  "wire: answer lost",
  "wire: request late",
  "wire: request repeated",
  "outcome hidden by install",
  "read answered",
  "write acknowledged",
  "write failed: leader_lost",
  "write failed: no_leader",
  "watch resumed",
  "watch started over",
  "leader's decision applied",
  "replica promoted",
  "document acknowledged",
  "isolated leader asked",
];
