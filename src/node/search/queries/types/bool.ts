/** Combines required, optional and excluded queries. */
import type { Query } from "../clause.js";
import { type Context, finished, queryOptionsOf, type QueryType } from "../query-type.js";
import { asContent, listOf, shouldCountOf } from "../syntax.js";

const keys = ["must", "filter", "should", "must_not", "minimum_should_match"];

export const boolQuery: QueryType = {
  name: "bool",
  isInFormat1: true,
  parse: (body, context) => asContent(() => parseBool(body, context)),
};

function parseBool<Leaf>(body: unknown, context: Context<Leaf>): Query<Leaf> {
  const parse = context.innerParser();
  const options = queryOptionsOf(context.owner, body, keys);
  const clausesOf = (key: string): Query<Leaf>[] => listOf(options[key]).map(parse);
  const [must, filter] = [clausesOf("must"), clausesOf("filter")];
  const [should, mustNot] = [clausesOf("should"), clausesOf("must_not")];
  const given = options["minimum_should_match"];
  let shouldCountMin = given === undefined ? 0 : shouldCountOf(given, should.length);
  if (must.length + filter.length === 0) {
    if (should.length > 0) shouldCountMin = Math.max(1, shouldCountMin);
    else if (mustNot.length > 0) filter.push({ is: "all" });
    else return finished<Leaf>({ is: "all" }, options, context);
  }
  return finished<Leaf>(
    { is: "bool", must, filter, should, mustNot, shouldCountMin },
    options,
    context,
  );
}
