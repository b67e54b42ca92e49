import { expect, it } from "vitest";

import { canSendTo } from "../../../../src/placement/rules/node-state.js";
import type { NodeRecord } from "../../../../src/state/model/model.js";

function nodeOf(version: string, engineKind: string | undefined): NodeRecord {
  const node: unknown = { capabilities: ["peer_recovery"], attributes: { version }, engineKind };
  return node as NodeRecord;
}

it.each([
  ["sqlite-1", true],
  ["other-1", false],
  [undefined, false],
])("a node with the engine %s sends a copy to an older node: %s", (kind, expected) => {
  const [older, newer] = [nodeOf("0.6.0", kind), nodeOf("0.7.0", kind)];
  expect([canSendTo(older, newer), canSendTo(newer, older)]).toEqual([true, expected]);
});
