/** Handler of RestoreSnapshot. It checks the whole request before it changes the cluster. */
import { MasterError } from "../../../../common/base/errors.js";
import { sortedBy } from "../../../../common/base/sorted.js";
import type { Steps } from "../../../../common/base/steps.js";
import { shellWord, commandLine } from "../../../../common/base/text.js";
import type { RestoredIndex__Output as RestoredIndex } from "../../../../common/generated/quidditch/master/RestoredIndex.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import type { IndexRestore } from "../../../state/commands/index-restore.js";
import {
  type Capability,
  type ClusterState,
  hasCapability,
  type IndexMetadata,
} from "../../../../common/model/model.js";
import type { RestoreOrigin } from "../../../../common/model/restore-origin.js";
import { withCustom } from "../../../state/settings/requested-settings.js";
import { writesTo } from "../../../state/policies/write-index.js";
import { indexNameProblem } from "../../../state/validation.js";
import { authorOf } from "../cluster-settings.js";
import { providedNameKey } from "../indices.js";
import { nextIndexCommand } from "../streams/next-index.js";
import { streamTemplate } from "../streams/template.js";
import { CommandDraft } from "./command-draft.js";
import { addGlobalState } from "./global-state.js";
import { momentOf, timeText } from "./moments.js";
import { type Renamer, renamerOf } from "./renaming.js";
import { type IndexSource, RestoreSources } from "./restore-sources.js";
import { existingAliases, renamedAliases, warnOfSharedAliases } from "./restored-aliases.js";
import { restoredSettings } from "./restored-settings.js";
import type { SnapshotCall } from "./snapshot-call.js";
import { type RestorePlan, restorePlan } from "./restore-plan.js";
import { isAnchor } from "../../../leader/controller.js";
import { missingRepositories, type Registrations, verified } from "./restored-repositories.js";

type Request = HandlerRequest<"RestoreSnapshot">;
/** By the name of the new index. */
type Targets = ReadonlyMap<string, IndexSource>;

export async function restoreSnapshot(
  request: Request,
  call: SnapshotCall,
): Promise<ResponseOf<"RestoreSnapshot">> {
  const rename = renamerOf("rename", request.rename_pattern, request.rename_replacement);
  const moment = momentOf(request.point_in_time, call.deps.clock.wallMs());
  const plan = await restorePlan(request, moment, call);
  const sources = new RestoreSources(request, moment, plan, call);
  const indices = await sources.readIndices();
  const globalState = request.include_global_state ? await sources.readGlobalState() : [];
  const targets = await call.run(targetsOf(indices, rename));
  const prepare = async (registrations: Registrations): Promise<CommandDraft> => {
    const draft = new CommandDraft(call);
    draft.warn([...plan.warnings, ...sources.warnings, ...registrations.warnings]);
    if (request.dry_run) await call.run(assumeRollovers(draft, targets, call.deps.clock.wallMs()));
    await call.run(addIndices(draft, targets, request, call.checkedVersion));
    const options = {
      author: authorOf("", call.context),
      skipsPolicies: request.skip_policies ?? false,
      registrations,
      command: globalStateCommand(request, plan),
    };
    await call.run(addGlobalState(draft, globalState, options));
    await call.run(warnOfStreams(draft, targets, options.command));
    draft.warn(sources.logWarnings);
    return draft;
  };
  // A request that the state rejects must leave no files in the repositories that it registers.
  const missing = missingRepositories(globalState, request, call.state);
  const checked = await prepare(missing);
  const isReady = request.dry_run || missing.commands.length === 0;
  const draft = isReady ? checked : await prepare(await verified(missing, call));
  const uuids = request.dry_run ? new Map<string, string>() : await draft.commit();
  const newest = indices.find(({ snapshot }) => !isAnchor(snapshot))?.snapshot;
  return {
    snapshot: (newest ?? plan.snapshots.find((one) => !isAnchor(one)))?.name ?? "",
    indices: restoredIndices(targets, uuids, draft),
    warnings: draft.warnings,
  };
}

/** Returns the command that restores only the global state of this request. */
function globalStateCommand(
  { repository, snapshot, point_in_time: moment }: Request,
  plan: RestorePlan,
): string {
  const at = momentOf(moment, Infinity) ?? "latest";
  const source =
    snapshot === ""
      ? commandLine`--at ${at === "latest" ? at : timeText(at)}`
      : commandLine`--snapshot=${snapshot}`;
  const place = commandLine`--repository=${repository} --cluster=${plan.snapshots[0]?.clusterUuid ?? ""}`;
  return `quidditch-admin snapshot restore --all --without-indices ${source} ${place}`;
}

function* targetsOf(sources: readonly IndexSource[], rename: Renamer): Steps<Targets> {
  const targets = new Map<string, IndexSource>();
  for (const source of sortedBy(sources, ({ index }) => index.name)) {
    const name = yield* rename(source.index.name);
    const problem = indexNameProblem("index", name);
    if (problem !== undefined) {
      throw new MasterError("invalid_index_name", problem.message, {
        index: name,
        indexUuid: "_na_",
      });
    }
    const other = targets.get(name);
    if (other !== undefined) {
      const text =
        `indices [${other.index.name}] and [${source.index.name}] are renamed into the same ` +
        `index [${name}]; use a group such as $1 in [rename_replacement], or {index} in --as`;
      throw new MasterError("restore_rejected", text);
    }
    targets.set(name, source);
  }
  return targets;
}

/** A dry run assumes that the client rolls streams over, so that it can close their indices. */
function* assumeRollovers(draft: CommandDraft, targets: Targets, nowMs: number): Steps<void> {
  for (const name of targets.keys()) {
    yield;
    const index = draft.before.indices.get(name);
    const alias = writingStream(name, draft.before);
    if (index === undefined || alias === "") continue;
    const next = yield* nextIndexCommand(draft.state, { alias, index, metConditions: {} }, nowMs);
    if (targets.has(next.name)) {
      const text =
        `data stream [${alias}] exists, and the snapshot has both its write index and the next ` +
        "one; restore under other names, or stop its clients and delete it: " +
        `\`quidditch-admin stream delete ${shellWord(alias)}\``;
      throw new MasterError("restore_rejected", text, { stream: alias });
    }
    draft.add(next);
  }
}

/** Empty unless the index is the open write index of a data stream. */
function writingStream(name: string, state: ClusterState): string {
  const index = state.indices.get(name);
  if (index?.stream === undefined || index.state === "closed") return "";
  return writesTo(state, index.stream.name, index) ? index.stream.name : "";
}

function* addIndices(
  draft: CommandDraft,
  targets: Targets,
  request: Request,
  checkedVersion: number,
): Steps<void> {
  const { rename_alias_pattern: pattern, rename_alias_replacement: replacement } = request;
  const rename = renamerOf("rename_alias", pattern, replacement);
  const commands: IndexRestore[] = [];
  for (const [name, source] of targets) {
    const { index } = source;
    const { settings, warnings } = restoredSettings(index, request, draft.before);
    draft.warn(warnings);
    if (index.state === "closed" && request.snapshot === "" && targets.size > 1)
      draft.warn([`[${index.name}] was closed, and is restored as an open index`]);
    const aliases =
      request.include_aliases === false
        ? yield* existingAliases(draft.before.indices.get(name))
        : yield* renamedAliases(index, rename);
    commands.push({
      kind: "index.restore",
      name,
      // A rollover derives the next name from the provided name.
      settings: name === index.name ? settings : withCustom(settings, { [providedNameKey]: null }),
      mappings: index.mappings,
      ...aliases,
      origin: originOf(source, request.repository),
      checkedVersion,
      engineKind: engineKindFor(index, draft.before),
      createdAtMs: index.createdAtMs,
      formats: index.formats,
      rollovers: index.rollovers,
      stream: index.stream,
      lifecycle: index.lifecycle,
    });
    yield;
  }
  yield* warnOfSharedAliases(draft, commands);
  // The newest index of a stream comes first, so that no older one receives writes meanwhile.
  commands.sort((a, b) => (b.stream?.generation ?? 0) - (a.stream?.generation ?? 0));
  for (const command of commands) {
    const { name } = command;
    if (request.dry_run && draft.before.indices.get(name)?.state === "open") {
      draft.add({ kind: "index.state", name, state: "closed" });
    }
    draft.add(command);
    yield;
  }
}

function* warnOfStreams(draft: CommandDraft, targets: Targets, command: string): Steps<void> {
  const streams = new Set<string>();
  for (const [name, { index }] of targets) {
    const { stream } = index;
    if (stream === undefined) continue;
    if (name === index.name) streams.add(stream.name);
    else draft.warn([`a renamed index does not belong to its data stream [${stream.name}]`]);
  }
  for (const name of streams) {
    if ((yield* streamTemplate(name, draft.state)) !== undefined) continue;
    draft.warn([
      `data stream [${name}] cannot roll over without its index template; store one, or ` +
        `restore it with [include_global_state] or \`${command}\``,
    ]);
  }
}

function originOf({ snapshot, index, until }: IndexSource, repository: string): RestoreOrigin {
  return {
    repository,
    snapshotId: snapshot.id,
    snapshotName: snapshot.name,
    manifestFolder: snapshot.folder,
    indexName: index.name,
    indexUuid: index.uuid,
    until,
  };
}

function engineKindFor(index: IndexMetadata, { nodes }: ClusterState): string {
  const { name, engineKind = "", formats } = index;
  const needed: Capability[] = formats ? ["snapshots", "disk_format_2"] : ["snapshots"];
  for (const node of nodes.values()) {
    const isCapable = needed.every((capability) => hasCapability(node, capability));
    if (isCapable && node.engineKind === engineKind) return engineKind;
  }
  const text =
    `no data node can restore index [${name}]; ` +
    `start one that has the engine [${engineKind}] and the capabilities [${needed.join(", ")}]`;
  throw new MasterError("restore_rejected", text, { index: name });
}

function restoredIndices(
  targets: Targets,
  uuids: ReadonlyMap<string, string>,
  { before, state }: CommandDraft,
): RestoredIndex[] {
  const isFinal = (name: string): boolean => {
    const tombstone = state.tombstones.get(before.indices.get(name)?.uuid ?? "");
    return tombstone !== undefined && tombstone.kept === undefined;
  };
  return [...targets].map(([name, { index, snapshot, docsCount }]) => ({
    name,
    uuid: uuids.get(name) ?? "",
    source_name: index.name,
    snapshot: snapshot.name,
    shards: index.settings.numberOfShards,
    documents: docsCount,
    existing_state: before.indices.get(name)?.state ?? "",
    snapshot_ended_at_ms: snapshot.endedAtMs,
    writing_stream: writingStream(name, before),
    ...(isFinal(name) && { is_replacement_final: true }),
  }));
}
