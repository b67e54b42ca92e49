/**
 * Handler of AdoptAllIndices, which rebuilds the indices of a cluster from its data nodes. Masters
 * that were started without data first take over the cluster of the nodes:
 *
 * 1. `cluster.adopt` gives them its UUID and a higher epoch.
 * 2. Their next call fences the nodes, so the reported copies cannot change their roles any more.
 * 3. `index.adopt` restores each index.
 * 4. `cluster.adopted` lets the nodes follow the new state. Until then, they keep their last one,
 *    so no client finds an index missing, and no write creates another one with its name.
 *
 * Each step can be repeated, so the operator repeats an interrupted command.
 */
import { MasterError, rejectionError, throwIfRejected } from "../../../common/base/errors.js";
import { compareStrings } from "../../../common/base/sorted.js";
import { commandFor } from "../../../common/base/text.js";
import type { FoundIndex__Output as FoundIndex } from "../../../common/generated/quidditch/master/FoundIndex.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import type { HandlerRequest, ResponseOf } from "../../../common/net/protocol/methods.js";
import { type Command, encodeCommand } from "../../state/commands.js";
import { deletionText, type IndexAdopt } from "../../state/commands/adoption.js";
import { limits } from "../../../common/model/limits.js";
import type { ClusterState } from "../../../common/model/model.js";
import { upgradeNeeded } from "../../state/versions.js";
import { adoptedIndicesPerPageCount, parallelCallsCountMax } from "../limits.js";
import { Slicer } from "../slicer.js";
import { timeText } from "../words.js";
import {
  doubtError,
  doubtWarning,
  fittedCommand,
  planShards,
  restoredFields,
} from "./adoption-plan.js";
import type { AllocationDeps } from "./allocation-deps.js";
import { absentHoldersOf, nowMsOf, preview } from "./dangling-indices.js";
import { writeOptions } from "./indices.js";
import type { AtLeader } from "./leader-calls.js";
import { type IndexFacts, indexFactsOf } from "./node-queries.js";
import { type DanglingIndex, type Survey, surveyNodes } from "./node-survey.js";
import { takeOver } from "./takeover.js";

type Request = HandlerRequest<"AdoptAllIndices">;

interface Entry {
  readonly found: FoundIndex;
  readonly command?: IndexAdopt;
}

interface Plan {
  readonly survey: Survey;
  readonly entries: readonly Entry[];
  readonly nextPageToken: string;
}

export async function adoptAllIndices(
  request: Request,
  { context, leader }: AtLeader,
  deps: AllocationDeps,
): Promise<ResponseOf<"AdoptAllIndices">> {
  const write = (command: Command): Promise<unknown> =>
    deps.writer.write(command, writeOptions(context));
  throwIfRejected(upgradeNeeded(leader.view.state, "adoption", "adopting indices"));
  let plan = await planPage(request, deps);
  const { takeover } = plan.survey;
  if (!request.dry_run) {
    requireCertain(plan);
    if (takeover !== undefined) {
      await takeOver(takeover, context, deps);
      const fields = { clusterUuid: takeover.clusterUuid, origin: context.origin };
      deps.log.warn(
        { event: "cluster-adopted", ...fields },
        "took over the data nodes of a cluster",
      );
      plan = await planPage(request, deps);
      requireCertain(plan);
    }
    const commands = plan.entries.flatMap(({ command }) => command ?? []);
    await forEachLimited(commands, parallelCallsCountMax, async (command) => {
      await write(command);
      const fields = { index: command.name, shards: command.shards.length, origin: context.origin };
      deps.log.info({ event: "index-adopted", ...fields }, "adopted an index with its documents");
    });
  }
  const { adopted } = deps.controlPlane.local().state;
  const pendingUuid = adopted?.isPending ? adopted.clusterUuid : "";
  if (!request.dry_run && pendingUuid !== "" && plan.nextPageToken === "")
    await write({ kind: "cluster.adopted" });
  return {
    adopted_cluster_uuid: takeover?.clusterUuid ?? pendingUuid,
    node_ids: [...plan.survey.nodeIds],
    indices: plan.entries.map(({ found }) => found),
    warnings: [...plan.survey.warnings],
    next_page_token: plan.nextPageToken,
    cluster_version: deps.controlPlane.local().state.version,
  };
}

function requireCertain({ entries }: Plan): void {
  const found = entries.find((entry) => entry.found.outcome === "OUTCOME_UNCERTAIN")?.found;
  if (found === undefined) return;
  throw new MasterError("wrong_state", found.warnings[0] ?? "", { index: found.index_name });
}

async function planPage(request: Request, deps: AllocationDeps): Promise<Plan> {
  const { state: actual } = deps.controlPlane.local();
  const survey = await surveyNodes(actual, { isFencing: !request.dry_run }, deps);
  let before = actual;
  if (survey.takeover !== undefined) {
    const { state, result } = preview(survey.takeover, actual, deps);
    if (!result.ok) throw rejectionError(result);
    before = state;
  }
  const remaining = survey.indices
    .map((index) => ({ index, token: tokenOf(index) }))
    .filter(({ token }) => token > request.page_token)
    .sort((a, b) => compareStrings(a.token, b.token));
  const page = remaining.slice(0, adoptedIndicesPerPageCount);
  const facts = new Map<DanglingIndex, IndexFacts>();
  await forEachLimited(page, parallelCallsCountMax, async ({ index }) => {
    facts.set(index, await indexFactsOf(index, deps.leaderQueries));
  });
  const slicer = new Slicer(deps.clock);
  const planner = new IndexPlanner({ request, survey, before, deps });
  const entries: Entry[] = [];
  for (const { index } of page) {
    const known = facts.get(index);
    if (known !== undefined) entries.push(planner.plan(index, known));
    if (slicer.due()) await slicer.pause();
  }
  const nextPageToken = page.length < remaining.length ? (page.at(-1)?.token ?? "") : "";
  return { survey, entries, nextPageToken };
}

/** The index with the newest record comes first, so it keeps a name that two have had. */
function tokenOf({ name, uuid, copies }: DanglingIndex): string {
  const version = copies.reduce((highest, copy) => Math.max(highest, copy.indexVersion ?? 0), 0);
  return `${String(Number.MAX_SAFE_INTEGER - version).padStart(16, "0")}/${name}/${uuid}`;
}

interface PlannerInput {
  readonly request: Request;
  readonly survey: Survey;
  readonly before: ClusterState;
  readonly deps: AllocationDeps;
}

/** Plans each index against a state that has the earlier ones. */
class IndexPlanner {
  readonly #input: PlannerInput;
  #state: ClusterState;

  constructor(input: PlannerInput) {
    this.#input = input;
    this.#state = input.before;
  }

  plan({ name: reportedName, uuid, copies }: DanglingIndex, facts: IndexFacts): Entry {
    const { request, survey, before, deps } = this.#input;
    const { stored } = facts;
    const name = stored?.index.name ?? reportedName;
    const other = (outcome: FoundIndex["outcome"], warnings: string[]): Entry => ({
      found: { ...noIndex, index_name: name, index_uuid: uuid, outcome, warnings },
    });
    const discard = commandFor("index discard", uuid || name, "--accept-data-loss");
    const skipped = (why: string, remedy: string): Entry =>
      other("OUTCOME_SKIPPED", [
        `${why}; its name stays reserved until you adopt it (\`quidditch-admin ${remedy}\`) ` +
          `or delete its documents (\`quidditch-admin ${discard}\`)`,
      ]);
    const adopt = (flags: string): string => commandFor("index adopt", uuid || name, flags);
    const tombstone = before.tombstones.get(uuid);
    if (tombstone !== undefined)
      return skipped(`index [${name}] ${deletionText(tombstone)}`, adopt(""));
    if (stored === undefined) {
      return skipped(`no copy of [${name}] has the record of the index`, adopt("--shards N"));
    }
    const again = adopt(this.#state.indices.has(name) ? "--as NAME" : "");
    if (stored.deletedAtMs !== undefined) {
      return skipped(`index [${name}] was deleted at ${timeText(stored.deletedAtMs)}`, again);
    }
    if (this.#state.indices.has(name)) return skipped(`another index is named [${name}]`, again);
    const state = this.#state;
    const hasReported = (nodeId: string): boolean => survey.nodeIds.has(nodeId);
    const planned = planShards(
      {
        name,
        copies,
        shardsCount: stored.index.settings.numberOfShards,
        peersOf: facts.peersOf,
        hasReported,
        absentHoldersOf: absentHoldersOf(state, { name: reportedName, uuid }, hasReported),
      },
      { state, newId: deps.newId, nowMs: nowMsOf(deps) },
    );
    if (planned.doubts.length > 0 && !request.accept_data_loss) {
      return other(
        "OUTCOME_UNCERTAIN",
        planned.doubts.map((doubt) => doubtError(name, doubt).message),
      );
    }
    const { fields, warnings } = restoredFields(stored.index, { state, before });
    const whole = { kind: "index.adopt", name, uuid, ...fields, shards: planned.shards } as const;
    const { command, warnings: omissions } = fittedCommand(whole);
    const problem = this.#add(command);
    if (problem !== undefined) return other("OUTCOME_SKIPPED", [`index [${name}]: ${problem}`]);
    const found: FoundIndex = {
      index_name: name,
      index_uuid: uuid,
      outcome: "OUTCOME_ADOPTED",
      shards_count: planned.shards.length,
      replicas_count: fields.settings.numberOfReplicas,
      docs_count: planned.docsCount,
      aliases: Object.keys(command.aliases),
      warnings: [
        ...planned.doubts.map((doubt) => doubtWarning(name, doubt)),
        ...planned.warnings,
        ...warnings,
        ...omissions,
      ],
    };
    return { found, command };
  }

  /** Returns the reason why the command would be rejected. */
  #add(command: IndexAdopt): string | undefined {
    if (Buffer.byteLength(encodeCommand(command)) > limits.commandBytesMax) {
      return "its settings are too large for one change of the cluster";
    }
    const { state, result } = preview(command, this.#state, this.#input.deps);
    this.#state = state;
    return result.ok ? undefined : result.message;
  }
}

const noIndex = { shards_count: 0, replicas_count: 0, docs_count: 0, aliases: [] };
