/** Registers the repositories of a restored global state, which its policies need. */
import { errorText, MasterError } from "../../../../common/base/errors.js";
import { commandFor, commandLine } from "../../../../common/base/text.js";
import { within } from "../../../../common/host/pause.js";
import type { ClusterState } from "../../../../common/model/model.js";
import type { RepositorySpec } from "../../../../common/model/repository.js";
import { isSamePlace } from "../../../../common/model/repository-location.js";
import type { HandlerRequest } from "../../../../common/net/protocol/methods.js";
import type { StateLine } from "../../../../common/repository/manifest.js";
import type { RepositorySet } from "../../../state/commands/repositories.js";
import { registrationWaitMs } from "./limits.js";
import type { SnapshotCall } from "./snapshot-call.js";

export interface Registrations {
  readonly commands: readonly RepositorySet[];
  readonly warnings: readonly string[];
  /** By their old names: the repositories that this cluster has under other names. */
  readonly names: ReadonlyMap<string, string>;
}

/** A cluster that only reads its source is probably a copy, so it only reads the others, too. */
export function missingRepositories(
  lines: readonly StateLine[],
  request: HandlerRequest<"RestoreSnapshot">,
  { repositories }: ClusterState,
): Registrations {
  const missing = lines
    .flatMap((line) =>
      line.kind === "repository" && request.snapshot === "" ? line.repository : [],
    )
    .filter(({ name, location }) => {
      const known = repositories.get(name);
      return known === undefined || !isSamePlace(known.location, location);
    });
  const names = new Map<string, string>();
  const commands: RepositorySet[] = [];
  const warnings: string[] = [];
  const isCopy = repositories.get(request.repository)?.isReadOnly === true;
  for (const spec of missing) {
    const twin = repositories
      .sortedValues()
      .find(({ location }) => isSamePlace(location, spec.location));
    const readOnly = {
      ...spec,
      isReadOnly: true,
      settings: { ...spec.settings, readonly: "true" },
    };
    if (request.skip_policies === true)
      warnings.push("skipped the repositories: they require the role admin");
    else if (twin !== undefined && !spec.isReadOnly) {
      names.set(spec.name, twin.name);
      warnings.push(
        `the repository [${spec.name}] is registered as [${twin.name}], so its policies use that name`,
      );
    } else if (repositories.has(spec.name)) {
      const reason = "this cluster has another one with that name, which its policies now use";
      warnings.push(skippedText(spec, reason, `${spec.name}-old`));
    } else commands.push({ kind: "repository.set", repository: isCopy ? readOnly : spec });
  }
  return { commands, warnings, names };
}

/** A repository that fails must not prevent the restore. */
export async function verified(given: Registrations, call: SnapshotCall): Promise<Registrations> {
  const results = await Promise.all(
    given.commands.map((command) => verifiedCommand(command, call)),
  );
  return {
    ...given,
    commands: results.filter((result) => typeof result !== "string"),
    warnings: [...given.warnings, ...results.filter((result) => typeof result === "string")],
  };
}

/** Returns a warning if the check fails. */
async function verifiedCommand(
  command: RepositorySet,
  call: SnapshotCall,
): Promise<RepositorySet | string> {
  const { repository } = command;
  let result: RepositorySet | string = skippedText(repository, "it does not respond");
  const check = async (): Promise<void> => {
    try {
      const { id } = await call.leader.verify(repository, {
        isRegistration: true,
        checksAllNodes: true,
      });
      result = { ...command, id };
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      result = skippedText(repository, errorText(thrown));
    }
  };
  await within(call.deps.clock, registrationWaitMs, check());
  return result;
}

function skippedText(
  { name, location, settings }: RepositorySpec,
  reason: string,
  newName = name,
): string {
  const place =
    location.type === "fs" ? location.path : `s3://${location.bucket}/${location.basePath}`;
  const text = `skipped the repository [${name}] at ${place}: ${reason}`;
  // The command takes only absolute paths.
  if (location.type === "fs" && !place.startsWith("/")) return text;
  const flags = Object.entries(settings)
    .filter(([key]) => !["location", "bucket", "base_path"].includes(key))
    .map(([key, value]) => commandLine`--set ${`${key}=${value}`}`);
  const command = commandFor(
    "snapshot register",
    place,
    [commandLine`--repository=${newName}`, ...flags].join(" "),
  );
  return `${text}; to register it later: \`quidditch-admin ${command}\``;
}
