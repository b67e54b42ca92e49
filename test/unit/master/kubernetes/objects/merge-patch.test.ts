/** Patches of objects in the Kubernetes API. */
import { expect, it } from "vitest";

import {
  mergePatchOf,
  type Fields,
} from "../../../../../src/master/kubernetes/objects/kube-object.js";
import { parseBody } from "../../../../../src/master/kubernetes/client/client.js";

it("a merge patch compares and writes large numbers without rounding them", () => {
  const objectWith = (id: string): Fields => {
    const text = `{"metadata":{"name":"a"},"spec":{"mappings":{"id":${id},"same":1.0,"n":1}}}`;
    const body = parseBody(text) as unknown as Fields;
    expect(JSON.stringify(body)).toBe(text);
    return body;
  };
  const [before, after] = [objectWith("1524753829371840599"), objectWith("1524753829371840600")];
  expect(JSON.stringify(mergePatchOf(before, after))).toBe(
    '{"spec":{"mappings":{"id":1524753829371840600}}}',
  );
  expect(mergePatchOf(after, objectWith("1524753829371840600"))).toBeUndefined();
});
