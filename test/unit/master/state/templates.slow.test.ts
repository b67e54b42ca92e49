/** The limits on the number and total size of templates. */
import { describe, expect, it } from "vitest";
import { PersistentMap } from "../../../../src/common/base/persistent-map.js";
import { limits } from "../../../../src/common/model/limits.js";
import type { Template } from "../../../../src/common/model/template.js";
import { StateFixture } from "../../../support/state/state-fixture.js";
import { base, set, upgraded } from "../../../support/state/template-commands.js";

describe("templates", () => {
  it("at the limit on their number or total size, templates can be replaced but not added", () => {
    const filled = (count: number, length: number): StateFixture => {
      const body = `"${"x".repeat(length - 2)}"`;
      const all = Array.from({ length: count }, (_, at): [string, Template] => {
        const name = `t${String(at)}`;
        return [`component/${name}`, { kind: "component", name, body }];
      });
      return StateFixture.from({ ...upgraded().state, templates: PersistentMap.from(all) });
    };
    const many = filled(limits.templatesCountMax, 2);
    many.rejects(set("component", "more", base), "limit_exceeded");
    many.ok(set("component", "t1", base));
    const large = filled(32, limits.templatesLengthMax / 32);
    expect(large.rejects(set("component", "more", base), "limit_exceeded").message).toContain(
      "characters",
    );
    large.ok(set("component", "t1", base));
  });
});
