/** `/{index}/_block`: blocks requests to indices. `PUT /{index}/_settings` removes the block. */
import { MasterError } from "../../../../common/base/errors.js";
import { invalidRequest } from "../../../../common/rest/errors.js";
import { selectionParameters } from "../../../../common/rest/index-expressions.js";
import { selectedIndices } from "../requests/index-selection.js";
import { changeRoute, type ApiRoute, type ChangeRequest, type HttpDeps } from "../../rest/route.js";
import { flag, listOf, object, responseBody, text } from "../../rest/schema.js";
import { writeSettings } from "./index-settings.js";
import { requireExplicitIndexNames } from "../../operations/explicit-names.js";
import { limitOfChange, requireAllowedSettings } from "../requests/limited-changes.js";

const blocks = ["delete", "metadata", "read", "read_only", "write"] as const;

export const indexBlockRoutes: readonly ApiRoute[] = [
  changeRoute({
    methods: ["PUT"],
    paths: ["/:index/_block/:block"],
    operation: "UpdateIndexSettings",
    summary: `Block requests to indices: ${blocks.join(", ")}`,
    parameters: selectionParameters,
    response: responseBody(
      "IndicesBlocked",
      object({
        acknowledged: flag,
        shards_acknowledged: flag,
        indices: listOf(object({ name: text, blocked: flag })),
      }),
    ),
    respond: addBlock,
  }),
];

async function addBlock(change: ChangeRequest, deps: HttpDeps): Promise<unknown> {
  const key = `index.blocks.${blockOf(change.part("block"))}`;
  requireAllowedSettings([key], limitOfChange(change, deps));
  const view = await change.read();
  requireExplicitIndexNames(change.part("index"), view.state);
  const selected = await selectedIndices({ ...change, view }, "write", {
    expand_wildcards: "open",
  });
  const indices = selected.filter(({ settings }) => settings.custom[key] !== "true");
  const updates = indices.map((index) => ({ index, custom: { [key]: "true" } }));
  await writeSettings(updates, change, deps);
  return {
    acknowledged: true,
    shards_acknowledged: indices.length > 0,
    indices: indices.map(({ name }) => ({ name, blocked: true })),
  };
}

function blockOf(name: string): (typeof blocks)[number] {
  const found = blocks.find((one) => one === name);
  if (found !== undefined) return found;
  if (name === "read_only_allow_delete") {
    const reason = "masters set it while a disk is too full";
    throw invalidRequest(`${name} block is for internal use only; ${reason}`);
  }
  const text = `No block found with name ${name}; use one of [${blocks.join(", ")}]`;
  throw new MasterError("invalid_argument", text);
}
