/** Offers names of fields and their values for the word at the caret of the query. */
import type { RefObject } from "preact";
import { useState } from "preact/hooks";

import { findSome, valueOf } from "../api.js";
import {
  fieldCompletion,
  prefixPattern,
  type TypedWord,
  typedWordOf,
  valueCompletion,
} from "../model/completion.js";
import { textOf } from "../model/json.js";
import { queryOf, type Search } from "../model/search.js";
import { useLoad } from "../use-load.js";

export type Completion = readonly [label: string, inserted: string];

interface Offer {
  readonly completions: readonly Completion[];
  /** Position of the selected completion, or -1. */
  readonly active: number;
  readonly close: () => void;
  readonly onTyped: () => void;
  readonly complete: (completion: Completion) => void;
  /** Returns false if the key is not for the list. */
  readonly handlesKey: (key: string) => boolean;
}

const completionsCountMax = 10;
/** A fast typist starts no search for each letter. */
const typingMs = 120;

export function useCompletions(
  input: RefObject<HTMLInputElement | null>,
  search: Search | undefined,
  onText: (text: string) => void,
): Offer {
  const [word, setWord] = useState<TypedWord>();
  const [active, setActive] = useState(-1);
  const loaded = useLoad(word, (one, signal) => completionsOf(one, search, signal));
  const completions = loaded.isBusy ? [] : (loaded.value ?? []);
  const close = (): void => {
    setWord(undefined);
  };
  const onTyped = (): void => {
    const { value = "", selectionStart } = input.current ?? {};
    onText(value);
    setWord(typedWordOf(value.slice(0, selectionStart ?? 0)));
    setActive(-1);
  };
  const complete = ([, inserted]: Completion): void => {
    input.current?.setRangeText(
      inserted,
      word?.start ?? 0,
      input.current.selectionStart ?? 0,
      "end",
    );
    onTyped();
  };
  const handlesKey = (key: string): boolean => {
    const [chosen, count] = [completions[active], completions.length];
    if (/^(Escape|ArrowLeft|ArrowRight|Home|End)$/.test(key)) close();
    if (key === "Enter" && chosen !== undefined) complete(chosen);
    else if (key === "ArrowDown" && count > 0) setActive((active + 1) % count);
    else if (key === "ArrowUp" && count > 0) setActive((active <= 0 ? count : active) - 1);
    else return false;
    return true;
  };
  return { completions, active, close, onTyped, complete, handlesKey };
}

async function completionsOf(
  { field, prefix }: TypedWord,
  search: Search | undefined,
  signal: AbortSignal,
): Promise<Completion[]> {
  if (search === undefined) return [];
  const { all } = search.fields;
  const typed = prefix.toLowerCase();
  if (field === undefined) {
    const names = [...all.keys()].filter(
      (name) => typed !== "" && `.${name.toLowerCase()}`.includes(`.${typed}`),
    );
    return names.slice(0, completionsCountMax).map((name) => [`${name}:`, fieldCompletion(name)]);
  }
  const { exact, types = [] } = all.get(field) ?? {};
  if (exact === undefined) return [];
  await new Promise((resolve) => setTimeout(resolve, typingMs));
  // A pattern selects only among texts.
  const isText = types.every((type) => /text|keyword/.test(type));
  const terms = { field: exact, ...(isText ? { include: prefixPattern(prefix) } : { size: 1000 }) };
  const body = { size: 0, query: queryOf({ ...search, q: "" }), aggs: { values: { terms } } };
  const { aggregations } = await findSome(search.index, body, signal);
  return (aggregations?.["values"]?.buckets ?? [])
    .map((bucket) => textOf(valueOf(bucket)))
    .filter((text) => text.toLowerCase().startsWith(typed) && !/[\r\n]/.test(text))
    .slice(0, completionsCountMax)
    .map((text) => [text, valueCompletion(text)]);
}
