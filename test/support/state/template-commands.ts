/** A cluster state, commands and a body for tests of templates. */
import { canonicalJson } from "../../../src/common/base/canonical-json.js";
import { limits } from "../../../src/common/model/limits.js";
import type { TemplateKind } from "../../../src/common/model/template.js";
import type { TemplateSet } from "../../../src/master/state/commands/templates.js";
import { StateFixture } from "./state-fixture.js";

export function upgraded(): StateFixture {
  const cluster = new StateFixture();
  cluster.upgrade();
  return cluster;
}

export function set(
  template: TemplateKind,
  name: string,
  body: unknown,
  mustBeNew = false,
): TemplateSet {
  const text = canonicalJson(body, limits.jsonDepthMax) ?? "";
  return { kind: "template.set", template, name, body: text, mustBeNew };
}
export const base = { template: { settings: { number_of_shards: "2" } }, version: 3 };
