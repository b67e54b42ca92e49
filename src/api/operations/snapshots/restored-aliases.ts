/** The aliases of restored indices. A restore never redirects the writes to an existing alias. */
import { MasterError } from "../../../base/errors.js";
import type { Steps } from "../../../base/steps.js";
import { optionsOf } from "../../../state/commands/aliases.js";
import type { NewIndex } from "../../../state/commands/indices.js";
import { writeIndexOf } from "../../../state/commands/rollover.js";
import type { AliasOptions, IndexMetadata } from "../../../state/model/model.js";
import type { CommandDraft } from "./command-draft.js";
import type { Renamer } from "./renaming.js";

type Aliases = Pick<NewIndex, "aliases" | "aliasOptions">;

/** A restore without aliases keeps those of the index that it replaces. */
export function existingAliases(replaced: IndexMetadata | undefined): Aliases {
  const { aliases = {}, aliasOptions } = replaced ?? {};
  return { aliases, ...(aliasOptions && { aliasOptions }) };
}

/** @throws MasterError */
export function* renamedAliases(index: IndexMetadata, rename: Renamer): Steps<Aliases> {
  const filters = new Map<string, string>();
  const options = new Map<string, AliasOptions>();
  for (const [alias, filter] of Object.entries(index.aliases)) {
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

/** The only index of an alias gets its writes without a mark. With a second index, it needs one. */
export function* keepWriteIndices(draft: CommandDraft, restored: readonly NewIndex[]): Steps<void> {
  const replaced = new Set(restored.map(({ name }) => name));
  for (const alias of new Set(restored.flatMap(({ aliases }) => Object.keys(aliases)))) {
    yield;
    const writer = writeIndexOf(draft.before, alias);
    if (writer === undefined || replaced.has(writer.name)) continue;
    draft.warn([
      `alias [${alias}] also searches a restored index; its writes still go to [${writer.name}]`,
    ]);
    if (optionsOf(writer, alias).isWriteIndex === true) continue;
    const options = { ...optionsOf(writer, alias), isWriteIndex: true };
    const filter = writer.aliases[alias] ?? "";
    const action = { action: "add", indexName: writer.name, alias, filter, options } as const;
    draft.add({ kind: "index.aliases", actions: [action] });
  }
}
