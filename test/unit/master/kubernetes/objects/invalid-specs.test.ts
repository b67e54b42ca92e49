/** Rejects in a QuidditchIndex what `PUT /{index}` rejects. */
import { beforeEach, describe, expect, it } from "vitest";
import { runToEnd } from "../../../../../src/common/base/steps.js";
import { indexBodyOf } from "../../../../../src/master/api/opensearch/routes/indices.js";
import { KubectlHarness } from "../../../../support/kubernetes/kubectl-harness.js";
import { indexCreate } from "../../../../support/state/commands.js";

let kubectl: KubectlHarness;

beforeEach(async () => {
  kubectl = await KubectlHarness.start();
});

const field = (parameters: object): object => ({ properties: { title: parameters } });

describe("a QuidditchIndex resource", () => {
  it.each([
    [
      "an unknown field type",
      { mappings: field({ type: "strin" }) },
      "No handler for type [strin] declared on field",
    ],
    [
      "an unknown type in a nested field",
      { mappings: field({ properties: { a: { type: "txt" } } }) },
      "declared on field [a]",
    ],
    [
      "an analyzer on a keyword field",
      { mappings: field({ type: "keyword", analyzer: "english" }) },
      "unknown parameter [analyzer] on mapper [title] of type [keyword]",
    ],
    [
      "a mapping that sets the unsupported parameter `index` on a field of type object",
      { mappings: field({ type: "object", index: true }) },
      "unsupported parameters:  [index : true]",
    ],
    [
      "a mapping that uses the text field `a` as the parent object of a field `a.b`",
      { mappings: { properties: { a: { type: "text" }, "a.b": { type: "text" } } } },
      "cannot be changed from type [text] to [object]",
    ],
    [
      "an unknown setting",
      { settings: { "index.shard_count": "3" } },
      "unknown setting [index.shard_count]",
    ],
    [
      "an unknown setting without the `index.` prefix",
      { settings: { shard_count: "3" } },
      "unknown setting [index.shard_count]",
    ],
    [
      "the same setting with and without the `index.` prefix",
      { settings: { priority: "1", "index.priority": "2" } },
      "[index.priority] is given twice",
    ],
  ])("is rejected if its spec has %s", async (_, body, reason) => {
    const { state } = kubectl.leader.plane.fixture;
    expect(() => runToEnd(indexBodyOf(body, state))).toThrow();
    kubectl.create("products", { shards: 1, ...body });
    await kubectl.pass(1_000);
    expect(kubectl.status("products")).toMatchObject({ state: "ERROR" });
    expect(kubectl.status("products").message).toContain(reason);
    expect(kubectl.leader.plane.fixture.state.indices.has("products")).toBe(false);
  });

  it("has its mappings and settings normalized as in a REST request", async () => {
    const body = {
      settings: { max_result_window: "500" },
      mappings: { properties: { "author.name": { type: "keyword" } } },
    };
    kubectl.create("products", { shards: 1, ...body });
    await kubectl.pass(1_000);
    const { settings, mappings } = kubectl.leader.plane.fixture.index("products");
    expect(settings.custom).toEqual({ "index.max_result_window": "500" });
    expect(mappings).toMatchObject({ author: { properties: { name: { type: "keyword" } } } });
    expect(kubectl.condition("products", "Synced")).toBe("True InForce");
    expect(kubectl.events("products").at(-1)).toMatch(
      /^Warning Outlook: \[index.max_result_window\] applies only to .* quidditch-node/,
    );
    kubectl.patch("products", { spec: { settings: null } });
    await kubectl.pass(2_000);
    expect(kubectl.leader.plane.fixture.index("products").settings.custom).toEqual({});
  });

  it("can update an index in which an older release stored invalid settings", async () => {
    const name = "products";
    kubectl.create(name, { shards: 1, replicas: 0 });
    await kubectl.pass(1_000);
    const older = { settings: { extra: "1" }, mappings: { properties: { a: { type: "strin" } } } };
    await kubectl.leader.propose({ kind: "index.delete", name });
    const fields = { type: "strin", index: true, store: false, analyzer: "", properties: {} };
    await kubectl.leader.propose(
      indexCreate(name, { numberOfShards: 1, custom: older.settings }, { mappings: { a: fields } }),
    );
    kubectl.patch(name, { spec: { replicas: 1, ...older } });
    await kubectl.pass(2_000);
    expect(kubectl.condition(name, "Synced")).toBe("True InForce");
    expect(kubectl.leader.plane.fixture.index(name).settings.numberOfReplicas).toBe(1);
  });
});
