/** Bodies of OpenSearch's REST API and access tokens are parsed, or rejected with a reason. */
import * as fc from "fast-check";
import { describe, it } from "vitest";

import { runToEnd } from "../../../src/common/base/steps.js";
import { hashOfSecret, newSecret } from "../../../src/common/security/access/tokens.js";
import { tokenAt } from "../../support/security/access/token-at.js";
import { MasterError } from "../../../src/common/base/errors.js";
import { RestError } from "../../../src/common/rest/errors.js";
import { actionsOf } from "../../../src/master/api/opensearch/requests/alias-bodies.js";
import { bodySteps } from "../../../src/master/api/rest/body.js";
import { encodedWhole } from "../../../src/master/api/rest/response-format.js";
import { indexBodyOf } from "../../../src/master/api/opensearch/routes/indices.js";
import { mappingOf } from "../../../src/master/api/opensearch/requests/requested-mappings.js";
import { rerouteBodyOf } from "../../../src/master/api/opensearch/routes/cluster-reroute.js";
import { templateBodyOf } from "../../../src/master/api/opensearch/requests/template-bodies.js";
import { apply } from "../../../src/master/state/commands.js";
import { initialState } from "../../../src/common/model/model.js";
import { corrupted, corruptedJson, fuzzDecoder } from "../../support/fuzz.js";

const isRefusal = (thrown: unknown): boolean =>
  thrown instanceof RestError || (thrown instanceof MasterError && thrown.code !== "internal");

const index = {
  settings: { number_of_shards: 2, index: { "blocks.write": true } },
  mappings: { properties: { title: { type: "text", fields: { raw: { type: "keyword" } } } } },
  aliases: { books: { filter: { term: { kind: "book" } }, is_write_index: true } },
};
const move = { index: "logs", shard: 0, from_node: "n1", to_node: "n2" };
const state = { ...initialState(), clusterUuid: "c", featureVersion: 6 };

const readers: readonly (readonly [string, unknown, (body: unknown) => unknown])[] = [
  ["a create-index", index, (body) => runToEnd(indexBodyOf(body, state))],
  ["a put-mapping", index.mappings, (body) => runToEnd(mappingOf(body))],
  [
    "an update-aliases",
    { actions: [{ add: { index: "a*", alias: "b" } }, { remove_index: { index: "c" } }] },
    (body) => runToEnd(actionsOf(body)),
  ],
  [
    "a reroute",
    { commands: [{ move }, { cancel: { ...move, node: "n1" } }] },
    (body) => runToEnd(rerouteBodyOf(body)),
  ],
  [
    "a put-index-template",
    { index_patterns: ["logs-*"], template: index, priority: 7, composed_of: ["base"] },
    (body) => runToEnd(templateBodyOf("index", body)),
  ],
];

describe("REST request parsers", () => {
  it.each(readers)(
    "accept or cleanly reject the fuzzed body of %s request",
    async (_name, sample, read) => {
      await fuzzDecoder({
        inputs: corruptedJson(fc.constant(sample)),
        read,
        isExpectedError: isRefusal,
        runsCount: 200,
      });
    },
  );

  const text = Buffer.from(JSON.stringify(index));
  it.each([
    ["as JSON", "application/json", text],
    ["as YAML", "application/yaml", text],
    ["as CBOR", "application/cbor", encodedWhole(index, "cbor", false)],
    ["as Smile", "application/smile", encodedWhole(index, "smile", false)],
    ["without a Content-Type", undefined, text],
  ])("accept or cleanly reject fuzzed bytes sent %s", async (_, type, sample) => {
    await fuzzDecoder({
      inputs: corrupted(fc.constant(sample)),
      read: (bytes) => runToEnd(bodySteps(bytes, type)),
      isExpectedError: isRefusal,
      runsCount: 200,
    });
  });
});

it("the access token check accepts or cleanly rejects fuzzed tokens", async () => {
  const secret = newSecret();
  const hash = hashOfSecret(secret);
  const token = { name: "ci", role: "admin", hash, createdBy: "eve" } as const;
  const times = { expiresAtMs: 0, formerUntilMs: 0 };
  const now = { nowMs: 1, uuid: "u", epoch: 1 };
  const known = apply(state, { kind: "token.set", ...token, ...times }, now).state;
  const inputs = fc.oneof(
    fc.constantFrom(secret, `${secret}=`, secret.slice(1)),
    fc.string({ unit: "binary", maxLength: 5_000 }),
  );
  const read = (text: string): void => {
    if (tokenAt(known, text, 2).kind === "unknown") throw new MasterError("invalid_argument", "no");
  };
  await fuzzDecoder({ inputs, read, isExpectedError: isRefusal, runsCount: 500 });
});
