/** One line, which opens to all its fields. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

import type { Fields } from "../model/fields.js";
import { levelOf } from "../model/levels.js";
import { entriesOf, joined, textOf, valuesAt } from "../model/json.js";
import { type Line, type Search, timeMsOf } from "../model/search.js";
import { countText, oneLine, partsOf } from "../model/text.js";
import { timeText } from "../model/times.js";
import { Details } from "./details.js";

interface Props {
  readonly line: Line;
  readonly search: Search;
  readonly columns: readonly string[];
  /** True for the line whose context is shown. */
  readonly isChosen?: boolean;
}

const shownLengthMax = 3000;
const pairsLengthMax = 500;

export function Heads({
  fields,
  columns,
}: { readonly fields: Fields } & Pick<Props, "columns">): JSX.Element {
  return (
    <div class="cells heads" aria-hidden="true">
      <span class="when">{oneLine(fields.time ?? "_id")}</span>
      {fields.levels.length > 0 && <span class="level">level</span>}
      {columns.map((name) => (
        <span key={name} class="cell">
          {oneLine(name)}
        </span>
      ))}
      <span class="message">{oneLine(fields.message ?? "fields")}</span>
    </div>
  );
}

export function Row({ line, search, columns, isChosen }: Props): JSX.Element {
  const { fields, utc } = search;
  const [isOpen, setOpen] = useState(false);
  const { level } = line;
  const { parts, cutCount } = partsOf(messageOf(line, fields), shownLengthMax);
  const toggle = ({ target }: MouseEvent): void => {
    // A drag that selects text also ends with a click.
    if (target instanceof HTMLButtonElement || getSelection()?.isCollapsed !== false)
      setOpen(!isOpen);
  };
  return (
    <li class={`line ${levelOf(level)}`} aria-current={isChosen}>
      <div class="cells" onClick={toggle}>
        <button type="button" class="plain when" aria-expanded={isOpen}>
          {fields.time === undefined ? oneLine(line.place[2]) : timeText(timeMsOf(line.place), utc)}
        </button>
        {fields.levels.length > 0 && <span class="level">{level && oneLine(level)}</span>}
        {columns.map((name) => (
          <span key={name} class="cell">
            {valuesAt(line.source, name)
              .map((value) => oneLine(textOf(value)))
              .join(", ")}
          </span>
        ))}
        <span class="message">
          {parts.map((part, at) => (at % 2 === 0 ? part : <mark key={at}>{part}</mark>))}
          {cutCount > 0 && (
            <i class="cut">Open the line for {countText(cutCount, "more character")}.</i>
          )}
        </span>
      </div>
      {isOpen && <Details line={line} fields={fields} />}
    </li>
  );
}

/** A document that is not a log line also shows its other fields. */
function messageOf({ source, marked }: Line, { message, time }: Fields): string {
  let text = marked ?? joined(valuesAt(source, message));
  if (text !== "" && time !== undefined) return text;
  for (const [name, value] of entriesOf(source)) {
    if (text.length > pairsLengthMax) return `${text}  …`;
    if (name !== time && name !== message) text += `${text && "  "}${name}=${textOf(value)}`;
  }
  return text;
}
