/** Applies a partial update to a document. */
import { isJsonObject, type JsonObject } from "./canonical-json.js";
import { objectOf } from "./large-json.js";
import { ownValue } from "./own-value.js";
import type { Steps } from "./steps.js";

/** Objects are merged recursively. All other values are replaced, including arrays. */
export function* mergeSteps(present: JsonObject, changes: JsonObject): Steps<JsonObject> {
  const members = Object.entries(present);
  for (const key of Object.keys(changes)) {
    const [old, value] = [ownValue(present, key), changes[key]];
    const isMerged = isJsonObject(old) && isJsonObject(value);
    members.push([key, isMerged ? yield* mergeSteps(old, value) : value]);
    yield;
  }
  return objectOf(members);
}
