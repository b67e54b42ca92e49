/** All fields of one line. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

import type { Fields } from "../model/fields.js";
import { entriesOf, type Scalar, textOf } from "../model/json.js";
import type { Line } from "../model/search.js";
import { countText, oneLine, readable } from "../model/text.js";
import { useView } from "../use-view.js";
import { ColumnButton, FilterButtons } from "./filters.js";

const firstValuesCount = 200;
const firstLength = 20_000;

export function Details({
  line,
  fields,
}: {
  readonly line: Line;
  readonly fields: Fields;
}): JSX.Element {
  const { change } = useView();
  const [countMax, setCountMax] = useState(firstValuesCount);
  const values = [...entriesOf(line.source)];
  const [, index, id] = line.place;
  return (
    <div class="details">
      <p>
        {fields.time !== undefined && (
          <button
            type="button"
            onClick={() => {
              change({ context: line.place, follow: false });
            }}
          >
            Show the context
          </button>
        )}
        <span class="quiet">
          ID <bdi>{readable(id)}</bdi> in {readable(index)}
        </span>
      </p>
      <dl>
        {values.slice(0, countMax).map(([name, value], at) => (
          <div key={at}>
            <dt>
              <FilterButtons fields={fields} name={name} value={value} />
              <ColumnButton name={name} />
              <bdi>{oneLine(name)}</bdi>
            </dt>
            <Value value={value} />
          </div>
        ))}
      </dl>
      {values.length > countMax && (
        <button
          type="button"
          onClick={() => {
            setCountMax(5 * countMax);
          }}
        >
          Show more of the {countText(values.length, "value")}
        </button>
      )}
    </div>
  );
}

function Value({ value }: { readonly value: Scalar }): JSX.Element {
  const [isWhole, setWhole] = useState(false);
  const text = textOf(value);
  const isCut = !isWhole && text.length > firstLength;
  return (
    <dd>
      {readable(isCut ? text.slice(0, firstLength) : text)}
      {isCut && (
        <button
          type="button"
          onClick={() => {
            setWhole(true);
          }}
        >
          Show all {countText(text.length, "character")}
        </button>
      )}
    </dd>
  );
}
