/**
 * Policies with the structure of published ones, and with our own names and values. Each title
 * credits the GitHub repository and the file of the original. The real leader runs them.
 */
import { expect, it } from "vitest";

import { storeCommand } from "../../../../../src/master/api/operations/lifecycle/policies.js";
import { parsePolicy } from "../../../../../src/master/api/operations/lifecycle/parse-policy.js";
import { takenStep } from "../../../../../src/master/api/timeline/policy-steps.js";
import { runToEnd } from "../../../../../src/common/base/steps.js";
import { ismPolicy, ismState, ismTransition } from "../../../../support/api/ism-policies.js";
import { LeaderFixture } from "../../../../support/data-nodes/leader-fixture.js";
import { indexCreate } from "../../../../support/state/commands.js";
import { dayMs, writerCreate } from "../../../../support/state/policy-chain.js";

const manual = "opensearch-project/documentation-website, _im-plugin/ism/policies.md";
const amazon = "awsdocs/amazon-opensearch-service-developer-guide, doc_source/ism.md";

const retry = { count: 4, backoff: "exponential", delay: "2m" };
const template = { index_patterns: ["logs-*"], priority: 7 };
const expired = ismState("expired", [{ retry, delete: {} }]);

function replicas(count: number): object {
  return { replica_count: { number_of_replicas: count } };
}

it.each([
  [
    `${manual}: rollover`,
    ismPolicy([ismState("filling", [{ rollover: { min_doc_count: 20 } }])], {
      ism_template: template,
    }),
    ["day 0: roll over"],
  ],
  [
    `${amazon}: fewer replicas`,
    ismPolicy(
      [
        ismState("fresh", [], ismTransition("stale", "2d")),
        ismState("stale", [replicas(0)], ismTransition("expired", "4d")),
        expired,
      ],
      { schema_version: 1 },
    ),
    ["day 2: set 0 replicas", "day 4: delete"],
  ],
  [
    "openstack/kolla-ansible, ansible/roles/opensearch/defaults/main.yml",
    ismPolicy(
      [
        ismState("searchable", [], ismTransition("parked", "1d")),
        ismState("parked", [{ retry, close: {} }], ismTransition("expired", "3d")),
        expired,
      ],
      { error_notification: null, ism_template: [template] },
    ),
    ["day 1: close", "day 3: delete"],
  ],
  [
    "sapcc/helm-charts, system/opensearch-hermes/templates/config/_ds-hermes-ism.json.tpl",
    ismPolicy(
      [
        ismState(
          "filling",
          [],
          ismTransition("full", "2d"),
          ismTransition("full", { min_size: "8gb" }),
          ismTransition("full", { min_doc_count: "9000" }),
        ),
        ismState(
          "full",
          [{ retry, rollover: { min_doc_count: 3, min_index_age: "2d", copy_alias: false } }],
          ismTransition("expired", "4d"),
        ),
        expired,
      ],
      { policy_id: "audit", schema_version: "3", ism_template: template },
    ),
    ["day 2: roll over", "day 4: delete"],
  ],
  [
    "opensearch-project/index-management-dashboards-plugin, CreatePolicy/utils/constants.ts",
    ismPolicy(
      [
        ismState("busy", [replicas(1)], ismTransition("quiet", "3d")),
        ismState("quiet", [replicas(0)]),
      ],
      { ism_template: { index_patterns: ["logs-*"] } },
    ),
    ["day 0: set 1 replica", "day 3: set 0 replicas"],
  ],
  [
    "ridzuan5757/k8s, opensearch-api/ism.md: the first two states",
    ismPolicy(
      [
        ismState(
          "busy",
          [{ retry, index_priority: { priority: 9 } }],
          ismTransition("quiet", "1d"),
        ),
        ismState("quiet", [
          { retry, index_priority: { priority: 4 } },
          { retry, rollover: { min_doc_count: 3, min_index_age: "1d", copy_alias: false } },
        ]),
      ],
      { policy_id: "traces", last_updated_time: 1e12, schema_version: 20 },
    ),
    ["day 0: set priority 9", "day 1: set priority 4", "day 1: roll over"],
  ],
])("runs the policy after %s", async (_, body, expected) => {
  const leader = await LeaderFixture.start({ capable: 2, isUpgraded: true });
  const { plane, clock } = leader;
  const json = JSON.stringify(body);
  plane.fixture.isThorough = false;
  plane.useClock(clock);
  for (const nodeId of ["n1", "n2"]) {
    leader.node(nodeId).docsOf = ({ indexName }) => (indexName === "logs-1" ? 50 : 0);
  }
  const steps: string[] = [];
  let day = 0;
  plane.watch(undefined, {
    onDelta: (delta) => {
      const step = takenStep(delta);
      if (step?.indexName === "logs-1") steps.push(`day ${day}: ${step.text}`);
    },
    onSnapshot: () => undefined,
    onEnd: () => undefined,
  });
  plane.accept(runToEnd(storeCommand("p", json, plane.state)));
  plane.accept(json.includes("rollover") ? writerCreate : indexCreate("logs-1"));
  if (!json.includes("ism_template")) {
    plane.accept({ kind: "lifecycle.add", policy: "p", indices: [{ name: "logs-1" }] });
  }
  for (; day <= 4; day += 1) {
    await clock.advance(2_000);
    clock.wallOffsetMs += dayMs;
  }
  expect(steps.filter((step) => !step.includes("enter state"))).toEqual(expected);
});

const weekly = { cron: { cron: { expression: "* 3 * * MON", timezone: "UTC" } } };

it.each([
  [
    `${manual}: hot, warm, delete`,
    [
      ismState(
        "busy",
        [{ rollover: { min_index_age: "2d", min_primary_shard_size: "8gb" } }],
        ismTransition("quiet"),
      ),
      ismState("quiet", [replicas(2)], ismTransition("expired", "9d")),
      ismState("expired", [{ notification: { destination: { chime: {} } } }, { delete: {} }]),
    ],
    "states[2].actions[0].notification",
  ],
  [
    `${manual}: alias`,
    [
      ismState(
        "filling",
        [{ rollover: { min_doc_count: 20 } }],
        ismTransition("unlisted", { min_doc_count: "30" }),
      ),
      ismState("unlisted", [{ alias: { actions: [{ remove: { alias: "recent" } }] } }]),
    ],
    "states[1].actions[0].alias",
  ],
  [
    `${manual}: rollup`,
    [ismState("summed", [{ rollup: { ism_rollup: { target_index: "sums", page_size: 50 } } }])],
    "states[0].actions[0].rollup",
  ],
  [
    `${manual}: cron`,
    [ismState("fresh", [], ismTransition("expired", weekly)), expired],
    "states[0].transitions[0].conditions.cron",
  ],
  [
    `${amazon}: UltraWarm`,
    [
      ismState("fresh", [], ismTransition("remote", "3d")),
      ismState(
        "remote",
        [{ warm_migration: {}, timeout: "6h", retry }],
        ismTransition("expired", "9d"),
      ),
      expired,
    ],
    "states[1].actions[0].warm_migration",
  ],
])("names the unsupported field of the policy after %s", (_, states, field) => {
  const json = JSON.stringify(ismPolicy(states));
  expect(() => parsePolicy("p", json)).toThrow(`[policy.${field}] is not supported: `);
});
