/** The arguments of the `stream` and `lifecycle` commands, and the policies that flags describe. */
import { expect, it } from "vitest";

import { parseAdminArguments } from "../../../src/cli/command-line/arguments.js";
import type { CommandContext } from "../../../src/cli/context.js";
import { readPlan } from "../../../src/cli/lifecycle/managed-indices.js";
import { defaultRules, policyJsonOf, rulesOf } from "../../../src/cli/lifecycle/stream-policy.js";

it.each([
  ["--keep 2weeks --rollover 24h", { deleteAge: "14d", rolloverAge: "1d" }],
  ["--keep 30m", { deleteAge: "30m" }],
  ["--rollover-size 50GB", { rolloverSize: "50gb" }],
  ["--rollover-size 1048577", { rolloverSize: "1048577b" }],
  ["--keep Forever --archive none", { deleteAge: undefined, repository: undefined }],
  ["--warm-after 7d", { warmAge: "7d", hasWarmState: true }],
  ["--warm-after never", { warmAge: undefined }],
])("reads %s", (flags, changes) => {
  const parsed = parseAdminArguments(["stream", "update", "logs", ...flags.split(" ")]);
  const options = parsed.kind === "command" && parsed.options;
  expect(options).toStrictEqual({ name: "logs", changes, isDryRun: false });
});

it.each([
  ["stream create logs --keep 30", /with a unit/],
  ["stream create logs --keep 0d", /from 1s/],
  ["stream create logs --keep=", /--keep is empty/],
  ["stream create logs --keep 6M", /months and years in days/],
  ["stream create logs --warm-after 1year", /months and years in days/],
  ["stream create logs --rollover-size 50", /from 1MiB/],
  ["stream create logs --shards 0", /number_of_shards/],
  ["stream update logs", /nothing to change/],
  ["stream delete logs*", /STREAM must be one name/],
  ["stream delete _all", /STREAM must be one name/],
  ["lifecycle add logs-* month", /POLICY must be one name/],
  ["lifecycle remove ,", /a name is empty/],
  ["lifecycle plan --file policy.json", /--file needs INDEX/],
])("rejects '%s'", (line, message) => {
  expect(() => parseAdminArguments(line.split(" "))).toThrow(message);
});

const allRules = {
  rolloverAge: "12h",
  rolloverSize: "50gb",
  warmAge: "7d",
  deleteAge: "30d",
  repository: "backups",
  hasWarmState: true,
  hasDeleteState: true,
};

it.each([
  defaultRules,
  { ...defaultRules, hasDeleteState: true },
  allRules,
  { ...allRules, warmAge: undefined, repository: undefined },
])("reads the rules back from their policy: %j", (rules) => {
  expect(rulesOf("logs", policyJsonOf("logs", rules))).toEqual(rules);
});

it.each([
  ['"min_index_age"', '"min_doc_count":5,"min_index_age"'],
  ['"min_index_age"', '"copy_alias":true,"min_index_age"'],
  ['{"delete":{}}', '{"close":{}}'],
  ['"30d"', '"60d"'],
  ['["logs"]', '["logs*"]'],
  ['"default_state":"hot"', '"default_state":"warm"'],
])("detects that %s in a policy was changed to %s", (before, after) => {
  expect(rulesOf("logs", policyJsonOf("logs", allRules).replace(before, after))).toBeUndefined();
});

it("reads all pages of a plan, and keeps the warnings of the first", async () => {
  const read = (_method: string, { page_token: token }: { page_token: string }): object =>
    token === ""
      ? { indices: ["a"], warnings: ["deletes soon"], next_page_token: "a" }
      : { indices: ["b"], warnings: [], next_page_token: "" };
  const plan = await readPlan({}, { client: { read } } as unknown as CommandContext);
  expect(plan).toMatchObject({ indices: ["a", "b"], warnings: ["deletes soon"] });
});
