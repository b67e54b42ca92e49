/** Settings of the cluster and orders about copies, over HTTP. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { HttpHarness } from "../../../../support/api/http-harness.js";
import {
  settingLayers,
  settingsInEffect,
} from "../../../../../src/master/state/settings/transient-settings.js";

let http: HttpHarness;

beforeEach(async () => {
  http = new HttpHarness();
  await http.start();
});

afterEach(async () => {
  await http.stop();
});

describe("PUT /_cluster/settings", () => {
  const enable = "cluster.routing.allocation.enable";

  it("sets and resets settings in OpenSearch's formats", async () => {
    const nested = { cluster: { routing: { allocation: { enable: "primaries" } } } };
    const first = await http.sendJson("PUT /_cluster/settings", { persistent: nested });
    expect(first.json).toEqual({ acknowledged: true, persistent: nested, transient: {} });
    const flat = { [enable]: "none", "search.max_buckets": 7 };
    const second = await http.sendJson("PUT /_cluster/settings?flat_settings=true", {
      transient: flat,
    });
    const shown = { [enable]: "none", "search.max_buckets": "7" };
    expect(second.json).toEqual({ acknowledged: true, persistent: {}, transient: shown });
    const { persistent, transient } = settingLayers(http.controlPlane.state.settings);
    expect({ persistent, transient }).toEqual({
      persistent: { [enable]: "primaries" },
      transient: shown,
    });
    expect(http.controlPlane.state.settings).toMatchObject(shown);
    await http.sendJson("PUT /_cluster/settings", { transient: { "cluster.*": null } });
    expect(settingsInEffect(http.controlPlane.state.settings)).toEqual({
      [enable]: "primaries",
      "search.max_buckets": "7",
    });
  });

  it.each([
    ["an empty body", {}, "action_request_validation_exception", "no settings to update"],
    [
      "a misspelled `persistent` key",
      { persistant: {} },
      "action_request_validation_exception",
      "no settings to update",
    ],
    [
      "an unknown setting",
      { persistent: { foo: 1 } },
      "illegal_argument_exception",
      "persistent setting [foo], not rec",
    ],
    [
      "an invalid setting value",
      { persistent: { [enable]: "some" } },
      "illegal_argument_exception",
      "Illegal value [some]",
    ],
  ])("rejects %s", async (_case, body, type, reason) => {
    const { status, json } = await http.sendJson("PUT /_cluster/settings", body);
    expect({ status, json }).toMatchObject({ status: 400, json: { error: { type } } });
    expect(JSON.stringify(json)).toContain(reason);
  });
});

describe("POST /_cluster/reroute", () => {
  beforeEach(async () => {
    await http.sendJson("PUT /logs?wait_for_active_shards=0");
  });

  const onto = (node: string, more: object = {}): unknown => ({
    commands: [{ allocate_empty_primary: { index: "logs", shard: "0", node, ...more } }],
  });
  const copyState = (): string | undefined =>
    http.controlPlane.state.indices.get("logs")?.shards[0]?.copies[0]?.state;

  it("executes the commands allocate_empty_primary and cancel, unless dry_run is set", async () => {
    const dry = await http.sendJson(
      "POST /_cluster/reroute?dry_run=true&explain=true&metric=none",
      onto("n1", { accept_data_loss: true }),
    );
    expect(dry.status).toBe(200);
    expect(dry.json).toMatchObject({
      acknowledged: true,
      explanations: [
        {
          command: "allocate_empty_primary",
          parameters: { index: "logs", shard: 0, node: "n1", accept_data_loss: true },
        },
      ],
    });
    expect(copyState()).toBe("UNASSIGNED");
    const real = await http.sendJson(
      "POST /_cluster/reroute",
      onto("n1", { accept_data_loss: true }),
    );
    expect(real.status).toBe(200);
    expect(copyState()).toBe("INITIALIZING");
    const cancel = { cancel: { index: "logs", shard: 0, node: "n1" } };
    const kept = await http.sendJson("POST /_cluster/reroute", { commands: [cancel] });
    expect([kept.status, copyState()]).toEqual([400, "INITIALIZING"]);
    const given = { cancel: { ...cancel.cancel, allow_primary: true } };
    await http.sendJson("POST /_cluster/reroute", { commands: [given] });
    expect(copyState()).toBe("UNASSIGNED");
  });

  it("accepts a request without a body, with or without retry_failed", async () => {
    const looked = await http.sendJson("POST /_cluster/reroute");
    expect(looked).toMatchObject({
      status: 200,
      json: { acknowledged: true, state: { routing_table: { indices: {} } } },
    });
    expect(looked.json).not.toHaveProperty("state.metadata");
    expect((await http.sendJson("POST /_cluster/reroute?retry_failed=true")).status).toBe(200);
  });

  it("reports a rejected command as an error, or as a NO decision with ?explain", async () => {
    const { status, json } = await http.sendJson("POST /_cluster/reroute", onto("n1"));
    expect({ status, json }).toMatchObject({
      status: 400,
      json: { error: { type: "illegal_argument_exception" } },
    });
    expect(JSON.stringify(json)).toContain("accept_data_loss");
    const explained = await http.sendJson("POST /_cluster/reroute?explain", onto("none"));
    expect(explained.json).toMatchObject({ explanations: [{ decisions: [{ decision: "NO" }] }] });
  });

  it.each([
    ["`commands` is not a list", { commands: {} }, "[commands] must be a list"],
    [
      "a command is unknown",
      { commands: [{ mvoe: {} }] },
      "unknown command [mvoe] in [commands[0]]",
    ],
    [
      "a move command omits `shard`",
      { commands: [{ move: { index: "logs" } }] },
      "[commands[0].move.shard] is required",
    ],
    [
      "`shard` is not a number",
      { commands: [{ move: { index: "logs", shard: "a", from_node: "a", to_node: "b" } }] },
      '[commands[0].move.shard] must be a number, not [\\"a\\"]',
    ],
    [
      "a command has an unknown key",
      { commands: [{ cancel: { index: "logs", shard: 0, node: "a", force: true } }] },
      "unknown key [force] in [commands[0].cancel]",
    ],
  ])("returns an error that names the invalid field if %s", async (_case, body, text) => {
    const { status, json } = await http.sendJson("POST /_cluster/reroute", body);
    expect([status, JSON.stringify(json)]).toEqual([400, expect.stringContaining(text)]);
  });
});
