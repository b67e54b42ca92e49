/** The aliases of restored indices. */
import { MasterError } from "../../../../common/base/errors.js";
import type { Steps } from "../../../../common/base/steps.js";
import { optionsOf } from "../../../state/commands/aliases.js";
import type { NewIndex } from "../../../state/commands/indices.js";
import { writeIndexOf } from "../../../state/commands/rollover.js";
import type { AliasOptions, IndexMetadata } from "../../../../common/model/model.js";
import type { CommandDraft } from "./command-draft.js";
import { type Renamer, renamerOf } from "./renaming.js";

type Aliases = Pick<NewIndex, "aliases" | "aliasOptions">;

/** A restore without aliases keeps those of the index that it replaces. */
export function* existingAliases(replaced: IndexMetadata | undefined): Steps<Aliases> {
  if (replaced === undefined) return { aliases: {} };
  return yield* renamedAliases(replaced, renamerOf("rename_alias", "", ""));
}

/** Omits the alias of a data stream, which the command adds. @throws MasterError */
export function* renamedAliases(index: IndexMetadata, rename: Renamer): Steps<Aliases> {
  const filters = new Map<string, string>();
  const options = new Map<string, AliasOptions>();
  for (const [alias, filter] of Object.entries(index.aliases)) {
    if (alias === index.stream?.name) continue;
    const name = yield* rename(alias);
    if (filters.has(name)) {
      const text = `two aliases of [${index.name}] are renamed into [${name}]; change the pattern`;
      throw new MasterError("restore_rejected", text, { index: index.name });
    }
    filters.set(name, filter);
    if (Object.hasOwn(index.aliasOptions ?? {}, alias)) options.set(name, optionsOf(index, alias));
  }
  return {
    aliases: Object.fromEntries(filters),
    ...(options.size > 0 && { aliasOptions: Object.fromEntries(options) }),
  };
}

/** A search through such an alias can return each document twice. */
export function* warnOfSharedAliases(
  draft: CommandDraft,
  restored: readonly NewIndex[],
): Steps<void> {
  const replaced = new Set(restored.map(({ name }) => name));
  for (const alias of new Set(restored.flatMap(({ aliases }) => Object.keys(aliases)))) {
    yield;
    const writer = writeIndexOf(draft.before, alias);
    if (writer === undefined || replaced.has(writer.name)) continue;
    draft.warn([
      `alias [${alias}] also searches a restored index; its writes still go to [${writer.name}]`,
    ]);
  }
}
