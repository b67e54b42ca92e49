/** Plans the restore of templates, repositories, policies and persistent settings. It removes none. */
import { MasterError } from "../../../../common/base/errors.js";
import { mapSteps, type Steps } from "../../../../common/base/steps.js";
import type { StateLine } from "../../../../common/repository/manifest.js";
import type { LifecyclePolicySpec } from "../../../../common/model/lifecycle-policy.js";
import { recordPrefix } from "../../../../common/model/rollout-record.js";
import type { PolicySpec } from "../../../../common/model/snapshot-policy.js";
import { outlineOf, type Template } from "../../../../common/model/template.js";
import { repositoriesOf } from "../../../state/policies/proofs.js";
import { checkSetting } from "../../../state/settings/requested-settings.js";
import type { Author } from "../../../../common/model/settings-history.js";
import { isHiddenEntry, layeredChanges } from "../../../state/settings/transient-settings.js";
import { excludedNodeWarnings } from "../indices.js";
import { overlappingTemplates } from "../pattern-overlap.js";
import type { CommandDraft } from "./command-draft.js";
import type { Registrations } from "./restored-repositories.js";

interface GlobalOptions {
  readonly author: Author;
  readonly skipsPolicies: boolean;
  readonly registrations: Registrations;
  /** Restores only the global state again. */
  readonly command: string;
}

/** @throws MasterError */
export function* addGlobalState(
  draft: CommandDraft,
  lines: readonly StateLine[],
  { author, skipsPolicies, registrations, command }: GlobalOptions,
): Steps<void> {
  const templates = lines.flatMap((line) => (line.kind === "template" ? line.template : []));
  yield* addTemplates(draft, templates);
  for (const registration of registrations.commands) draft.add(registration);
  const renamed = <User extends { readonly repository: string }>(user: User): User => ({
    ...user,
    repository: registrations.names.get(user.repository) ?? user.repository,
  });
  for (const { policy } of lines.filter((line) => line.kind === "policy")) {
    if (skipsPolicies) draft.warn(["skipped the snapshot policies: they require the role admin"]);
    else addPolicy(draft, renamed(policy));
    yield;
  }
  for (const { policy } of lines.filter((line) => line.kind === "lifecyclePolicy")) {
    const states = policy.states.map((state) => ({
      ...state,
      actions: state.actions.map((one) => (one.kind === "snapshot" ? renamed(one) : one)),
    }));
    addLifecyclePolicy(draft, { ...policy, states }, command);
    yield;
  }
  // Settings come last, because they can block all further changes.
  yield* addSettings(draft, lines, author);
}

function* addTemplates(draft: CommandDraft, templates: readonly Template[]): Steps<void> {
  const composed = templates.filter(({ kind }) => kind === "index");
  // Fills the cache of outlines, because the sort cannot pause.
  yield* mapSteps(composed, outlineOf);
  // The highest priority comes first, so that no template takes a data stream from an earlier one.
  composed.sort((a, b) => outlineOf(b).priority - outlineOf(a).priority);
  const others = templates.filter(({ kind }) => kind !== "index");
  for (const { kind, name, body } of [...others, ...composed]) {
    draft.add({ kind: "template.set", template: kind, name, body, mustBeNew: false });
    yield;
  }
  const restored = new Set(composed.map(({ name }) => name));
  for (const template of composed) {
    const { indexPatterns, priority } = outlineOf(template);
    const rival = (yield* overlappingTemplates("index", indexPatterns, draft.before)).find(
      (other) => !restored.has(other.name) && outlineOf(other).priority === priority,
    );
    if (rival === undefined) continue;
    const text =
      `cannot restore index template [${template.name}], because [${rival.name}] matches the ` +
      "same indices with the same priority; change that template, or omit [include_global_state]";
    throw new MasterError("restore_rejected", text, { template: rival.name });
  }
}

/** An existing policy stays, because a restore must not stop the backups of the cluster. */
function addPolicy(draft: CommandDraft, policy: PolicySpec): void {
  if (draft.before.snapshotPolicies.has(policy.name)) {
    draft.warn([`kept the existing snapshot policy [${policy.name}]`]);
    return;
  }
  const stopped = { ...policy, isEnabled: false };
  draft.add({ kind: "snapshotPolicy.set", policy: stopped, expectedVersion: 0 });
  draft.warn([
    `the restored snapshot policy [${policy.name}] is stopped; start it after the restore`,
  ]);
}

/** An existing policy stays, because an older version could delete its indices earlier. */
function addLifecyclePolicy(
  draft: CommandDraft,
  policy: LifecyclePolicySpec,
  command: string,
): void {
  const { lifecyclePolicies, repositories } = draft.state;
  const missing = repositoriesOf(policy).find((name) => !repositories.has(name));
  if (lifecyclePolicies.has(policy.name)) {
    draft.warn([`kept the existing lifecycle policy [${policy.name}]`]);
  } else if (missing === undefined) {
    draft.add({ kind: "lifecyclePolicy.set", policy, expectedVersion: 0 });
  } else {
    draft.warn([
      `skipped the lifecycle policy [${policy.name}]; register its repository [${missing}], and ` +
        `then run \`${command}\``,
    ]);
  }
}

function* addSettings(
  draft: CommandDraft,
  lines: readonly StateLine[],
  author: Author,
): Steps<void> {
  const restored = new Map<string, string>();
  for (const { name, value } of lines.filter((line) => line.kind === "setting")) {
    // Voting exclusions and rollouts describe the processes of the original cluster.
    if (isHiddenEntry(name) || name.startsWith(recordPrefix)) continue;
    const checked = checkSetting("cluster", name, value);
    if (typeof checked === "string") draft.warn([`skipped an invalid setting: ${checked}`]);
    else restored.set(name, value);
    yield;
  }
  if (restored.size === 0) return;
  const { settings } = draft.before;
  const persistent = Object.fromEntries(restored);
  const changes = layeredChanges(settings, { persistent, transient: {} });
  draft.add({ kind: "cluster.settings", changes, author });
  draft.warn(yield* excludedNodeWarnings(draft.state, settings));
}
