/** Explains why a change by query has lost its point in time. */
import { commandFor } from "../../../common/base/text.js";
import { RestError } from "../../../common/rest/errors.js";
import type { ClusterView } from "../../library/routing/cluster-view.js";
import type { SearchedIndex } from "../requests/index-names.js";
import { shardsOf } from "../requests/searches.js";
import { isMissingPoint } from "../scrolls/notes.js";

/** Notes the present primaries. The result adds the first one that has moved since to an error. */
export function explainerOfMoves(
  view: Pick<ClusterView, "find">,
  indices: readonly SearchedIndex[],
): (error: RestError) => RestError {
  const nodeOf = (name: string, shard: number): string | undefined =>
    view.find(name)?.primaryOf(shard)?.nodeId;
  const primaries = shardsOf(indices).map(({ index: { name }, number }) => {
    return { name, number, from: nodeOf(name, number) };
  });
  return (error) => {
    if (!isMissingPoint(error)) return error;
    const moved = primaries.find(
      ({ name, number, from }) => from !== undefined && from !== nodeOf(name, number),
    );
    if (moved?.from === undefined) return error;
    const { name, number, from } = moved;
    const text =
      `No search context found: the primary of [${name}][${number}] has left node [${from}], for ` +
      "example because of a drain, a full disk or the loss of that node. " +
      `\`${commandFor("quidditch-admin shard moves", name, String(number))}\` shows the reason. ` +
      "The changes so far stay; repeat the request for the rest";
    return new RestError(error.statusCode, error.type, text, error.details);
  };
}
