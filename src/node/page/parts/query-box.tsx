/** The input for the query string, with completions and the place of a syntax error. */
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";

import type { Search } from "../model/search.js";
import { oneLine } from "../model/text.js";
import { useView } from "../use-view.js";
import { type Completion, useCompletions } from "./use-completions.js";
import { useDraft } from "./use-draft.js";
import { useSubmit } from "./use-submit.js";

export function syntaxErrorOf(
  failure: Error | undefined,
): { problem: string; at: number } | undefined {
  const match = /Failed to parse query \[.*\]: (.+) at position (\d+); /s.exec(
    failure?.message ?? "",
  );
  return match ? { problem: match[1] ?? "", at: Number(match[2]) } : undefined;
}

export function QueryBox(props: {
  readonly search: Search | undefined;
  readonly failure: Error | undefined;
}): JSX.Element {
  const { view } = useView();
  const input = useRef<HTMLInputElement>(null);
  const [draft, setDraft] = useDraft(view.q);
  const { completions, active, close, onTyped, complete, handlesKey } = useCompletions(
    input,
    props.search,
    setDraft,
  );
  const error = syntaxErrorOf(props.failure);
  useLayoutEffect(() => input.current?.focus(), []);
  const submit = useSubmit(() => {
    close();
    return { q: draft };
  });
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.isComposing) return;
    if (handlesKey(event.key)) event.preventDefault();
    else if (event.key === "Enter") submit();
  };
  return (
    <div class="query" role="search">
      <input
        ref={input}
        role="combobox"
        aria-label="Query"
        aria-autocomplete="list"
        aria-controls="completions"
        aria-expanded={completions.length > 0}
        aria-activedescendant={completions[active] && `completion-${active}`}
        aria-invalid={error !== undefined}
        placeholder='timeout AND status:>=500, or "a phrase"'
        spellcheck={false}
        autocapitalize="none"
        autocomplete="off"
        value={draft}
        onInput={onTyped}
        onKeyDown={onKeyDown}
        onClick={close}
        onBlur={close}
      />
      <button type="button" class="primary" onClick={submit}>
        Search
      </button>
      <Completions completions={completions} active={active} onChoose={complete} />
      {error && <SyntaxProblem q={view.q} {...error} />}
    </div>
  );
}

function Completions(props: {
  readonly completions: readonly Completion[];
  readonly active: number;
  readonly onChoose: (completion: Completion) => void;
}): JSX.Element {
  return (
    <ul
      id="completions"
      role="listbox"
      aria-label="Completions"
      hidden={props.completions.length === 0}
    >
      {props.completions.map((one, at) => (
        <li
          key={one[1]}
          id={`completion-${at}`}
          role="option"
          aria-selected={at === props.active}
          onMouseDown={(event) => {
            // The input keeps the focus and its caret.
            event.preventDefault();
            props.onChoose(one);
          }}
        >
          {oneLine(one[0])}
        </li>
      ))}
    </ul>
  );
}

function SyntaxProblem({
  q,
  problem,
  at,
}: {
  readonly q: string;
  readonly problem: string;
  readonly at: number;
}): JSX.Element {
  return (
    <p class="notice failed" role="alert">
      <code>
        {q.slice(0, at)}
        <mark>{q.charAt(at) || " "}</mark>
        {q.slice(at + 1)}
      </code>
      <br />
      Syntax error: {problem}. To search for a special character, put the text in quotes.
    </p>
  );
}
