/** Errors for requests that name one shard of one index: reroute and allocation explain. */
import type { IndexRecord } from "../../../../common/model/model.js";
import { RestError } from "../../../../common/rest/errors.js";

/** `resource` contains further fields of the error, which OpenSearch adds for some requests. */
export function missingIndex(index: string, resource: object = {}): RestError {
  const details = { index, index_uuid: "_na_", ...resource };
  return new RestError(404, "index_not_found_exception", `no such index [${index}]`, details);
}

export function missingShard({ name, uuid, shards }: IndexRecord, shard: number): RestError {
  const text = `no such shard: [${name}] has shards 0 to ${String(shards.length - 1)}`;
  const details = { index: name, shard: String(shard), index_uuid: uuid };
  return new RestError(404, "shard_not_found_exception", text, details);
}
