/** Each gRPC method has a test that calls it. This file reads the tests as text. */
import { readdirSync, readFileSync } from "node:fs";
import { expect, it } from "vitest";

import { methodDefinitions, methodNames } from "../../../../src/common/net/protocol/methods.js";
import { withoutComments } from "../../../support/tooling/without-comments.js";

function testsIn(folder: string): string[] {
  const url = new URL(`../../../${folder}/`, import.meta.url);
  return readdirSync(url, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".test.ts"))
    .map((file) => withoutComments(readFileSync(new URL(file, url), "utf8")));
}

it("each gRPC method is called by name in a unit or contract test", () => {
  const text = ["unit", "integration/contract", "integration/operations"]
    .flatMap(testsIn)
    .join("\n");
  // A name in a list does not count, because the tests of all methods check only their permissions
  // and limits. Neither does `refused`, because the call may not reach the handler.
  const untested = methodNames.filter((name) => {
    const call = methodDefinitions[name].responseStream
      ? new RegExp(`\\.${name}\\(`, "i")
      : new RegExp(`\\b(ok|call|callMaster)(<\\w+>)?\\(\\s*(cluster,\\s*)?"${name}"`);
    return !call.test(text);
  });
  const advice =
    'test the result of `harness.ok("Method", request)`, as in test/unit/master/api/handlers.test.ts; ' +
    "for a stream, call `client.Method(request)`";
  expect(untested, advice).toEqual([]);
});
