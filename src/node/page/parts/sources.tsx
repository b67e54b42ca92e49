/** Chooses a data stream, an index, an alias or a pattern. */
import type { JSX } from "preact";

import { request } from "../api.js";
import { countText } from "../model/text.js";
import { addressOf, firstView } from "../model/view.js";
import { type Loaded, useLoad } from "../use-load.js";
import { useView } from "../use-view.js";
import { Problem } from "./problem.js";
import { useDraft } from "./use-draft.js";

type Source = readonly [name: string, kind: string];
type Named = readonly { readonly name: string }[];

const listedCountMax = 200;

export function useSources(round: number): Loaded<readonly Source[]> {
  return useLoad(round, async (_, signal) => {
    type Resolved = Record<"data_streams" | "aliases" | "indices", Named>;
    const {
      data_streams: streams,
      aliases,
      indices,
    } = await request<Resolved>("_resolve/index/*", signal);
    const patterns = indices.flatMap(({ name }) => /^(.+?[-_])\d[\d._-]*$/.exec(name)?.[1] ?? []);
    return [
      ...streams.map(({ name }): Source => [name, "data stream"]),
      ...[...new Set(patterns)].map((prefix): Source => [`${prefix}*`, "pattern"]),
      ...aliases.map(({ name }): Source => [name, "alias"]),
      ...indices
        .filter(({ name }) => !name.startsWith(".ds-"))
        .map(({ name }): Source => [name, "index"]),
    ];
  });
}

export function SourceBox({
  sources,
}: {
  readonly sources: readonly Source[] | undefined;
}): JSX.Element {
  const { view, change } = useView();
  const [draft, setDraft] = useDraft(view.index);
  const choose = (event: { readonly currentTarget: HTMLInputElement }): void => {
    const index = event.currentTarget.value.trim();
    if (index !== view.index) change({ index, time: "", context: undefined });
  };
  return (
    <>
      <input
        class="source"
        list="sources"
        aria-label="Stream, index or pattern"
        placeholder="Stream, index or pattern"
        spellcheck={false}
        autocapitalize="none"
        value={draft}
        onInput={(event) => {
          setDraft(event.currentTarget.value);
        }}
        onChange={choose}
        onKeyDown={(event) => {
          if (event.key === "Enter") choose(event);
        }}
      />
      <datalist id="sources">
        {sources?.map(([name, kind]) => (
          <option key={name} value={name} label={kind} />
        ))}
      </datalist>
    </>
  );
}

export function SourceList({
  sources,
}: {
  readonly sources: Loaded<readonly Source[]>;
}): JSX.Element {
  const { value = [], failure, isBusy } = sources;
  return (
    <main class="start" aria-busy={isBusy}>
      <h2>What do you want to search?</h2>
      {failure && (
        <Problem failure={failure} advice="You can still type a name above, such as logs." />
      )}
      {!isBusy && failure === undefined && value.length === 0 && (
        <p>There is no index yet that you may read.</p>
      )}
      <ul>
        {value.slice(0, listedCountMax).map(([index, kind]) => (
          <li key={index}>
            <a href={addressOf({ ...firstView, index })}>{index}</a>{" "}
            <span class="quiet">{kind}</span>
          </li>
        ))}
      </ul>
      {value.length > listedCountMax && (
        <p>This list omits {countText(value.length - listedCountMax, "name")}. Type one above.</p>
      )}
    </main>
  );
}
