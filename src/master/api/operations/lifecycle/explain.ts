/**
 * The handler of ExplainLifecycle. To preview a policy, it applies the commands of the real
 * requests to a copy of the state, so a preview fails and warns as they would.
 */
import { throwIfRejected } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import type { IndexLifecycleInfo__Output as Info } from "../../../../common/generated/quidditch/master/IndexLifecycleInfo.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import type { ClusterView } from "../../../placement/view/cluster-view.js";
import { unsupportedReason } from "../../../state/lifecycle/support.js";
import type { LifecyclePolicy } from "../../../../common/model/lifecycle-policy.js";
import type { IndexRecord } from "../../../../common/model/model.js";
import { backingIndexName } from "../../../../common/model/stream.js";
import { matchingPolicy, newLifecycle, policyOf } from "../../../state/policies/position.js";
import { newIndexSettings } from "../../../state/settings/requested-settings.js";
import { streamNameProblem } from "../../../state/streams/stream-checks.js";
import { findStream, nextGeneration } from "../../../state/streams/streams.js";
import type { ServerDeps } from "../../deps.js";
import { runInSlicesIfLong } from "../../slicer.js";
import type { AtLeader } from "../leader-calls.js";
import { assuming, assumingAttached, type Basis, currentBasis } from "./basis.js";
import { indexInfo, unmanagedInfo } from "./index-info.js";
import { pageBytesMax, pageIndicesCountMax } from "./limits.js";
import { parsePolicy } from "./parse-policy.js";
import { storeCommand } from "./policies.js";
import { findPolicy, managedIndices, namedIndices, recordsIn } from "./selection.js";
import { attachingWarnings, storingWarnings } from "./warnings.js";

type Request = HandlerRequest<"ExplainLifecycle">;
type Response = ResponseOf<"ExplainLifecycle">;

/** No stored policy can have this name. */
const unnamedPolicy = "_simulated";

interface Scene {
  readonly basis: Basis;
  /** The policy that the request assumes for its indices. */
  readonly policy: LifecyclePolicy | undefined;
}

export function explainLifecycle(
  request: Request,
  { leader }: AtLeader,
  deps: ServerDeps,
): Promise<Response> {
  return runInSlicesIfLong(explain(request, currentBasis(deps), leader.view), deps.clock);
}

function* explain(request: Request, current: Basis, view: ClusterView): Steps<Response> {
  const { offset, page_token: token, new_index_of_stream: stream } = request;
  const { basis: stored, policy } = yield* withRequestedPolicy(request, current);
  const selected = yield* request.indices.length > 0
    ? namedIndices(request.indices, stored.state)
    : managedIndices(stored.state, policy?.name);
  const remaining = selected.filter(({ name }) => name > token).slice(offset);
  const page = remaining.slice(0, Math.min(request.limit || Infinity, pageIndicesCountMax));
  const isFirstPage = offset === 0 && token === "";
  // The warnings of the first page cover all pages.
  const attached = isFirstPage && policy ? selected : page;
  const basis = policy ? yield* assumingAttached(stored, policy, attached) : stored;
  const scene = { basis, policy };
  const indices = yield* pageInfos(yield* recordsIn(basis.state, page), scene, view);
  const newIndex = stream === "" ? undefined : futureIndex(stream, scene);
  const subjects = (yield* recordsIn(basis.state, attached)).concat(newIndex ?? []);
  return {
    indices,
    total: selected.length,
    total_managed: selected.filter(({ lifecycle }) => lifecycle !== undefined).length,
    now_ms: basis.nowMs,
    warnings: isFirstPage ? yield* warningsOf(request, subjects, scene) : [],
    new_index: newIndex ? indexInfo(newIndex, basis, view) : null,
    next_page_token: nextPageToken(indices, remaining.length),
  };
}

function nextPageToken(page: readonly Info[], remainingCount: number): string {
  return page.length < remainingCount ? (page.at(-1)?.index_name ?? "") : "";
}

function* withRequestedPolicy(request: Request, current: Basis): Steps<Scene> {
  const { policy: name, policy_json: json } = request;
  if (json === "") {
    return { basis: current, policy: name === "" ? undefined : findPolicy(name, current.state) };
  }
  // An unnamed policy is often a draft of a stored one, whose patterns it would compete with.
  const { policy } =
    name === ""
      ? { policy: { ...parsePolicy("draft", json), name: unnamedPolicy, templates: [] } }
      : yield* storeCommand(name, json, current.state);
  const basis = assuming(current, { kind: "lifecyclePolicy.set", policy });
  return { basis, policy: findPolicy(policy.name, basis.state) };
}

function* pageInfos(
  indices: readonly IndexRecord[],
  { basis, policy }: Scene,
  view: ClusterView,
): Steps<Info[]> {
  const infos: Info[] = [];
  let bytes = 0;
  for (const index of indices) {
    const info =
      policy === undefined || index.lifecycle?.policy === policy.name
        ? indexInfo(index, basis, view)
        : unmanagedInfo(index, unsupportedReason(basis.state, index, policy));
    infos.push(info);
    bytes += Buffer.byteLength(JSON.stringify(info));
    if (bytes > pageBytesMax) break;
    yield;
  }
  return infos;
}

function* warningsOf(
  request: Request,
  indices: readonly IndexRecord[],
  { basis, policy }: Scene,
): Steps<string[]> {
  if (policy === undefined) return [];
  const users = indices.filter(({ lifecycle }) => lifecycle?.policy === policy.name);
  const ofIndices = yield* attachingWarnings(users, basis);
  if (request.policy_json === "") return ofIndices;
  return [...ofIndices, ...(yield* storingWarnings(policy, basis))];
}

/** Returns a next write index without shards. It is not in the state, and needs no template. */
function futureIndex(name: string, { basis: { state, nowMs }, policy }: Scene): IndexRecord {
  throwIfRejected(streamNameProblem(name));
  const previous = findStream(state, name)?.writeIndex;
  const generation = nextGeneration(state, name);
  const defaults = { fields: { numberOfReplicas: 0 }, named: {} };
  const index: IndexRecord = {
    name: backingIndexName(name, generation),
    uuid: "",
    version: 0,
    state: "open",
    createdAtMs: nowMs,
    settings: previous?.settings ?? newIndexSettings(defaults, state).settings,
    mappings: {},
    aliases: { [name]: "" },
    aliasOptions: { [name]: { isWriteIndex: true } },
    stream: { name, generation, timestampField: "", template: "" },
    engineKind: previous?.engineKind,
    shards: [],
  };
  const chosen = policy ?? matchingPolicy(state, index) ?? (previous && policyOf(state, previous));
  return { ...index, lifecycle: chosen && newLifecycle(chosen, nowMs) };
}
