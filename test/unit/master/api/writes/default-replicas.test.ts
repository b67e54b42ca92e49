/** An index for which no number of replicas is given has one, however it is created. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { creationOf } from "../../../../../src/master/kubernetes/objects/index-spec.js";
import type { IndexObject } from "../../../../../src/master/kubernetes/objects/index-object.js";
import { newIndexSettings } from "../../../../../src/master/state/settings/requested-settings.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";
import { nodeRegister } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const now = "?wait_for_active_shards=0";
const warning = "the index gets no replicas";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
});

afterEach(async () => {
  await http.stop();
});

async function ask(request: string, body?: unknown): Promise<string> {
  const { status, json, headers } = await http.sendJson(request, body);
  expect(status, `${request}: ${JSON.stringify(json)}`).toBe(200);
  return headers.get("warning") ?? "";
}

function replicasOf(name: string): number | undefined {
  return http.controlPlane.state.indices.get(name)?.settings.numberOfReplicas;
}

/** From now on no data node can copy shards, as in a cluster of the Go release. */
function useGoNodes(): void {
  for (const nodeId of ["n1", "n2"]) {
    http.controlPlane.accept(nodeRegister(nodeId, { capabilities: [] }));
  }
}

describe("the replica count of an index", () => {
  it.each([
    ["the request has no body", undefined, 1],
    ["the request body is empty", {}, 1],
    ["the request sets only number_of_shards", { settings: { number_of_shards: 2 } }, 1],
    ["number_of_replicas is null", { settings: { number_of_replicas: null } }, 1],
    [
      "the nested index.number_of_replicas is null",
      { settings: { index: { number_of_replicas: null } } },
      1,
    ],
    ["number_of_replicas is 0", { settings: { number_of_replicas: 0 } }, 0],
    ['number_of_replicas is the string "2"', { settings: { "index.number_of_replicas": "2" } }, 2],
  ])("is $2 after creation if %s", async (_case, body, replicas) => {
    await ask(`PUT /a${now}`, body);
    expect(replicasOf("a")).toBe(replicas);
  });

  it("defaults to 1 if the matching template omits number_of_replicas or sets it to null", async () => {
    const settings = (replicas: unknown): object => ({
      settings: { number_of_replicas: replicas },
    });
    await ask("PUT /_component_template/none", { template: settings(0) });
    await ask("PUT /_index_template/a", { index_patterns: ["a*"], template: { settings: {} } });
    await ask("PUT /_index_template/b", { index_patterns: ["b*"], template: settings(2) });
    const composed = { composed_of: ["none"], template: settings(null) };
    await ask("PUT /_index_template/c", { index_patterns: ["c*"], ...composed });
    await ask("PUT /_template/d", { index_patterns: ["d*"], ...settings(null) });
    for (const name of ["a", "b", "c", "d"]) await ask(`PUT /${name}${now}`);
    await ask(`PUT /b2${now}`, settings(null));
    expect(["a", "b", "c", "d", "b2"].map(replicasOf)).toEqual([1, 2, 1, 1, 1]);
  });

  it("is reset to 1 if number_of_replicas is set to null", async () => {
    await ask(`PUT /a${now}`, { settings: { number_of_replicas: 3 } });
    for (const body of [
      { index: { number_of_replicas: null } },
      { "index.*": null },
      { settings: { number_of_replicas: null } },
    ]) {
      await ask("PUT /a/_settings", { number_of_replicas: 0 });
      await ask("PUT /a/_settings", body);
      expect(replicasOf("a"), JSON.stringify(body)).toBe(1);
    }
  });

  it("defaults to cluster.default_number_of_replicas if that is set", async () => {
    const setting = "cluster.default_number_of_replicas";
    expect(await ask("PUT /_cluster/settings", { persistent: { [setting]: 2 } })).toBe("");
    await ask(`PUT /a${now}`);
    await ask("PUT /_cluster/settings", { persistent: { [setting]: null } });
    await ask(`PUT /b${now}`);
    expect(["a", "b"].map(replicasOf)).toEqual([2, 1]);
  });

  it("defaults to 0 with a warning if no data node supports peer recovery", async () => {
    useGoNodes();
    expect(await ask(`PUT /a${now}`)).toContain(warning);
    expect(await ask(`PUT /b${now}`, { settings: { number_of_replicas: 0 } })).not.toContain(
      warning,
    );
    expect(["a", "b"].map(replicasOf)).toEqual([0, 0]);
    expect(await ask("PUT /a/_settings", { number_of_replicas: null })).toContain(warning);
    expect(replicasOf("a")).toBe(0);
  });

  describe("with a cold tier that cannot host replicas", () => {
    const preference = "index.routing.allocation.include._tier_preference";
    beforeEach(() => {
      const attributes = { ...nodeRegister("go").attributes, storageTier: "cold" };
      http.controlPlane.accept(nodeRegister("go", { attributes, capabilities: [] }));
    });

    it.each([
      ["the index prefers the cold tier", { [preference]: "cold" }, 0],
      [
        "the index falls back from its preferred tier to the cold tier",
        { [preference]: "warm,cold,hot" },
        0,
      ],
      ["the index prefers the hot tier", { [preference]: "hot,cold" }, 1],
    ])("defaults to $2 if %s", async (_case, settings, replicas) => {
      await ask(`PUT /new${now}`, { settings });
      await ask(`PUT /reset${now}`, { settings: { ...settings, number_of_replicas: 2 } });
      await ask("PUT /reset/_settings", { number_of_replicas: null });
      await ask(`PUT /moved${now}`, { settings: { number_of_replicas: 2 } });
      await ask("PUT /moved/_settings", { ...settings, number_of_replicas: null });
      expect(["new", "reset", "moved"].map(replicasOf)).toEqual([replicas, replicas, replicas]);
    });

    it.each([
      ["the index's default tier is cold", "cold", {}, 0],
      ["the index falls back from its default tier to the cold tier", "warm,cold", {}, 0],
      ["_tier_preference selects the hot tier instead", "cold", { [preference]: "hot" }, 1],
    ])("defaults to $3 if %s", (_case, defaultTier, named, replicas) => {
      const fields = { tiering: { defaultTier, tierRules: {} } };
      const { settings } = newIndexSettings({ fields, named }, http.controlPlane.state);
      expect(settings.numberOfReplicas).toBe(replicas);
    });

    it("returns to 1 if it is reset together with _tier_preference", async () => {
      await ask(`PUT /a${now}`, { settings: { [preference]: "cold" } });
      await ask("PUT /a/_settings", { [preference]: null, number_of_replicas: null });
      expect(replicasOf("a")).toBe(1);
    });
  });

  it("cannot be set to an empty string", async () => {
    await ask(`PUT /a${now}`);
    for (const settings of [{ number_of_replicas: "" }, { "blocks.write": "" }]) {
      expect((await http.sendJson("PUT /a/_settings", settings)).status).toBe(400);
      expect((await http.sendJson(`PUT /b${now}`, { settings })).status).toBe(400);
    }
    const persistent = { "cluster.routing.allocation.enable": "" };
    expect((await http.sendJson("PUT /_cluster/settings", { persistent })).status).toBe(400);
  });
});

describe("the replica count of an index created from a custom resource", () => {
  it.each([
    ["omits `replicas`", { shards: 1 }, 1],
    ["sets `replicas` to 0", { shards: 1, replicas: 0 }, 0],
    [
      "sets index.number_of_replicas to 2",
      { shards: 1, settings: { "index.number_of_replicas": "2" } },
      2,
    ],
  ])("is $2 if the spec %s", (_case, spec, replicas) => {
    const object = { metadata: { name: "a" }, name: "a", spec } as unknown as IndexObject;
    const { command } = creationOf(object, new StateFixture().state);
    expect(command.settings.numberOfReplicas).toBe(replicas);
  });
});
