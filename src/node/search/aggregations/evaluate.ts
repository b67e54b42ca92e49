/** Evaluates the aggregations of a search on one shard. */
import { assertDefined } from "../../../common/base/assert.js";
import { present } from "../matching/matches.js";
import type { Part, Plan } from "../matching/plan.js";
import { planOf } from "../matching/planning.js";
import { ColumnQueries } from "../queries/column-queries.js";
import type { AggregationsRequest, ShardRequest } from "../queries/messages.js";
import { parseFilteredQuery, parseQuery } from "../queries/parse-query.js";
import type { QueryContext } from "../queries/targets.js";
import type { Documents, Field, ShardScope } from "./core/aggregation.js";
import { summariesOf } from "./core/buckets.js";
import { AggregationBudget, BudgetError } from "./core/aggregation-budget.js";
import { selected } from "./core/groups.js";
import { Options } from "./core/options.js";
import { ShardFields } from "./core/shard-fields.js";
import { type FieldType, numbers, type Source, sourceOf } from "./core/source.js";
import { defaultBucketsCountMax, extraShardBucketsCount, shardResultBytesMax } from "./limits.js";
import { summariesBytesMax } from "./limits.js";
import { momentsOf } from "./metrics/moments.js";
import { asRequestError, parseAggregations, type Tree } from "./parse.js";
import { allSlots } from "../blocks/bytes.js";

export interface AggregatedShard {
  readonly parts: readonly Part[];
  readonly context: QueryContext;
  readonly request: ShardRequest;
  readonly plan: Plan;
  readonly checkTime: () => void;
  /** Returns a function that finds the first hits among some matches. */
  readonly hitsFinderOf: (
    request: ShardRequest,
    isGlobal: boolean,
  ) => (documents: Documents) => object;
}

export interface ShardSummaries {
  /** For each source of the tree. */
  readonly types: readonly FieldType[];
  readonly summaries: readonly unknown[];
}

export interface Evaluated {
  readonly matchesCount: number;
  /** The JSON of {@link ShardSummaries}. */
  readonly summaries: string;
  readonly lacksInner?: true;
}

/**
 * The sealed segments whose position leaves this rest when it is divided by the count. The last
 * slice also has all recent rows, because each thread divides those into segments in its own way.
 */
export interface Slice {
  readonly position: number;
  readonly count: number;
}

/** Returns undefined if the merged slices could differ from the whole. @throws RequestError */
export function evaluateSlice(
  given: AggregationsRequest,
  shard: AggregatedShard,
  { position, count, sealedCount }: Slice & { readonly sealedCount: number },
): Evaluated | undefined {
  const tree = parseAggregations(given.body);
  const request = { ...shard.request, shardsCount: count * (shard.request.shardsCount ?? 1) };
  let isExact = true;
  try {
    const scope: ShardScope = {
      ...scopeOf(tree, given, { ...shard, request }, { areAllowed: true, areUsed: false }),
      innerKeysOf: () => undefined,
      noteOmittedTerms: () => (isExact = false),
    };
    const fieldOf = scope.fieldOf.bind(scope);
    if (!tree.isDivisible || !tree.sliceChecks.every((check) => check(fieldOf, shard.parts)))
      return undefined;
    const parts = shard.parts.filter(
      (_, at) => (at < sealedCount ? at % count : count - 1) === position,
    );
    const evaluated = evaluatedOf(tree, matchesOf(shard.plan, parts, scope.budget), scope);
    return (isExact as boolean) ? evaluated : undefined;
  } catch (error) {
    throw asRequestError(error);
  }
}

/** @throws RequestError */
export function evaluateAggregations(
  given: AggregationsRequest,
  shard: AggregatedShard,
): Evaluated {
  const tree = parseAggregations(given.body, shard.request.shardsCount === 1);
  const extraTerms = { areAllowed: true, areUsed: false };
  for (;;) {
    try {
      const inner = new InnerKeys(shard.request);
      const scope = { ...scopeOf(tree, given, shard, extraTerms), innerKeysOf: inner.keysOf };
      const documents = matchesOf(shard.plan, shard.parts, scope.budget);
      const evaluated = evaluatedOf(tree, documents, scope);
      return inner.isDeferred ? { ...evaluated, lacksInner: true } : evaluated;
    } catch (error) {
      if (!(error instanceof BudgetError && extraTerms.areUsed)) throw asRequestError(error);
      // The second attempt sends only `shard_size` terms, and reports the bounds of the error.
      extraTerms.areAllowed = extraTerms.areUsed = false;
    }
  }
}

function evaluatedOf(tree: Tree, documents: Documents, scope: ShardScope): Evaluated {
  const result: ShardSummaries = {
    types: tree.sources.map((source) => scope.formatOf(source).type),
    summaries: summariesOf(tree.roots, documents, scope),
  };
  return { matchesCount: countOf(documents), summaries: JSON.stringify(result) };
}

class InnerKeys {
  isDeferred = false;
  readonly #request: ShardRequest;

  constructor(request: ShardRequest) {
    this.#request = request;
  }

  readonly keysOf: ShardScope["innerKeysOf"] = (position, hasManyTerms) => {
    const { innerKeys, defersInner = false } = this.#request;
    if (innerKeys !== undefined) return new Set(innerKeys[position]);
    if (!defersInner || !hasManyTerms) return undefined;
    this.isDeferred = true;
    return new Set();
  };
}

function scopeOf(
  tree: Tree,
  { hits, bucketsCountMax = defaultBucketsCountMax }: AggregationsRequest,
  shard: AggregatedShard,
  extraTerms: { readonly areAllowed: boolean; areUsed: boolean },
): Omit<ShardScope, "innerKeysOf"> {
  const { parts, context } = shard;
  const { indexName = "", filters = [], shardsCount = 2 } = shard.request;
  const budget = new AggregationBudget({
    bucketsCountMax,
    extraBucketsCount: shardsCount === 1 ? 0 : extraShardBucketsCount,
    resultBytesMax: shardResultBytesMax,
    check: shard.checkTime,
  });
  const shardFields = new ShardFields(context, indexName);
  const fields = tree.sources.map((source) => shardFields.fieldOf(source));
  const fieldOf = ({ position }: Source): Field => listed(fields, position);
  const weights = weightsOf(shardFields, context);
  const plans = plansOf(tree.queries, shard);
  const finders = hits.map((one, at) =>
    shard.hitsFinderOf({ ...one, indexName }, listed(tree.hits, at).isGlobal),
  );
  let all: Documents | undefined;
  const findAll = (): Documents => {
    const clause = parseFilteredQuery({ match_all: {} }, filters, new ColumnQueries(context));
    return matchesOf(planOf(clause, parts, 0), parts, budget);
  };
  return {
    budget,
    maySendAllTerms() {
      extraTerms.areUsed = extraTerms.areAllowed;
      // The extra terms of many shards must not make the merge fail.
      if (extraTerms.areUsed) budget.limitResult(summariesBytesMax / shardsCount);
      return extraTerms.areUsed;
    },
    noteOmittedTerms: () => undefined,
    isWeighted: weights !== undefined,
    countOf: weights === undefined ? countOf : (documents) => momentsOf(documents, weights).sum,
    fieldOf,
    formatOf: (source) => fieldOf(source).format,
    allDocuments: () => (all ??= findAll()),
    matching: (position, documents) =>
      selected(documents, { budget }, ({ part, slots }) =>
        listed(plans, position).matcherFor(part)?.match(slots),
      ),
    findHits: (position, documents) =>
      JSON.stringify({ indexName, ...listed(finders, position)(documents) }),
  };
}

function listed<Item>(items: readonly Item[], position: number): Item {
  return assertDefined(items[position], "the parser has listed all needs");
}

function countOf(documents: Documents): number {
  return documents.reduce((sum, { slots }) => sum + slots.length, 0);
}

function matchesOf(plan: Plan, parts: readonly Part[], budget: AggregationBudget): Documents {
  const whole = parts.map((part) => ({ part, slots: allSlots(part.slotsCount) }));
  return selected(whole, { budget }, ({ part, slots }) => {
    const matches = plan.matcherFor(part)?.match(slots);
    return matches && present(part, matches);
  });
}

/** All queries together have the limits of one query. */
function plansOf(should: readonly unknown[], { context, parts }: AggregatedShard): Plan[] {
  if (should.length === 0) return [];
  const clause = parseQuery({ bool: { should } }, new ColumnQueries(context));
  return (clause.is === "bool" ? clause.should : []).map((one) => planOf(one, parts, 0));
}

/** A document with `_doc_count` stands for that many documents. */
function weightsOf(fields: ShardFields, { hasValues }: QueryContext): Field | undefined {
  const name = "_doc_count";
  if (!hasValues({ name, kind: "number" })) return undefined;
  const owner = { name, type: "sum", counts: { items: 0, stepsCount: 0 } };
  return fields.fieldOf(sourceOf(new Options(owner, { field: name, missing: 1 }), [], numbers));
}
