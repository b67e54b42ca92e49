/** Descriptions of changed values. */
import { expect, it } from "vitest";

import { differencesOf } from "../../../../src/master/api/grpc/watch-events.js";
import type { PastDelta } from "../../../../src/master/state/changes.js";
import type { Template } from "../../../../src/common/model/template.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

it("the diff of a changed component template shows a 19-digit number without rounding", () => {
  const { state } = new StateFixture();
  const delta: PastDelta = { before: state, after: state, changes: [] };
  const withVersion = (version: string): Template => {
    return { kind: "component", name: "c", body: `{"template":{},"version":${version}}` };
  };
  const [before, after] = [withVersion("1524753829371840599"), withVersion("1.0")];
  expect(differencesOf({ kind: "template", key: "component/c", before, after }, delta)).toEqual([
    "component template c: version: 1524753829371840599 -> 1.0",
  ]);
});
