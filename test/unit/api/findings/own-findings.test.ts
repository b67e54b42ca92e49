import { expect, it } from "vitest";

import { ownFindings } from "../../../../src/api/findings/master-findings.js";

it("the finding cluster_moving suggests no command", () => {
  const deps = { memberStatus: () => ({}), moveAdmin: { isMoving: true } };
  const found = ownFindings(deps as unknown as Parameters<typeof ownFindings>[0]);
  expect(found).toMatchObject([{ kind: "cluster_moving", commands: [] }]);
});
