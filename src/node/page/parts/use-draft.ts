/** The text of an input, which returns to the value of the view whenever that changes. */
import { useLayoutEffect, useState } from "preact/hooks";

export function useDraft(value: string): readonly [string, (text: string) => void] {
  const [draft, setDraft] = useState(value);
  useLayoutEffect(() => {
    setDraft(value);
  }, [value]);
  return [draft, setDraft];
}
