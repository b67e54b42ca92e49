/** `stored_fields` of the requests that read documents by their IDs. */
import { illegalArgument, parseError } from "../../../common/rest/errors.js";
import type { JsonObject } from "../../../common/base/canonical-json.js";
import type { Steps } from "../../../common/base/steps.js";
import { bodyOf } from "../../search/blocks/body.js";
import { detailsFinderOf } from "../../search/details/hit-details.js";
import { requestedFieldsMax } from "../../search/details/limits.js";
import type { Mapping } from "../../search/fields/mapping.js";
import { none } from "../../search/queries/clause.js";
import { RequestError } from "../../search/request-error.js";
import { selectorOf } from "../requests/mapped-source.js";

/** The main thread converts the values in one step. This allows about 50,000 of them. */
const checksCountMax = 600;

/** @throws RestError */
export function storedNamesOf(given: unknown): readonly string[] | undefined {
  if (given === undefined) return undefined;
  const names: unknown[] = [given].flat();
  if (names.length <= requestedFieldsMax && names.every((name) => typeof name === "string")) {
    return names;
  }
  throw parseError(`[stored_fields] must be a list of at most ${requestedFieldsMax} names`);
}

/** As in OpenSearch, a pattern matches nothing here. @throws RestError */
export function* storedFieldsOf(
  source: string,
  names: readonly string[],
  mapping: Mapping,
): Steps<JsonObject | undefined> {
  const storedFields = names.filter((name) => !name.includes("*"));
  if (storedFields.length === 0) return undefined;
  const paths = [...storedFields, ...mapping.copied.map(({ name }) => name)];
  const roots = paths.flatMap((path) => path.split(".", 1));
  const body = bodyOf(Buffer.from(yield* selectorOf({ includes: roots, excludes: [] })(source)));
  let checksCount = 0;
  const check = (): void => {
    if (++checksCount <= checksCountMax) return;
    throw illegalArgument("the fields in [stored_fields] have too many values; use [_source]");
  };
  const context = { mapping, nowMs: 0, hasValues: () => false };
  try {
    const detailsOf = detailsFinderOf({ storedFields }, none, context, check);
    return detailsOf({ id: "", sequence: 0, body }).fields;
  } catch (error) {
    throw error instanceof RequestError ? illegalArgument(error.message) : error;
  }
}
