/** Applies the texts of all inputs together, so that none shows a search that has not run. */
import { useLayoutEffect } from "preact/hooks";

import { addressOf, type View } from "../model/view.js";
import { useView } from "../use-view.js";

/** Returns undefined if the input is invalid. */
type Draft = () => Partial<View> | undefined;

const drafts = new Set<Draft>();

export function useSubmit(draft: Draft): () => void {
  const { view, change, reload } = useView();
  useLayoutEffect(() => {
    drafts.add(draft);
    return () => {
      drafts.delete(draft);
    };
  });
  return () => {
    const parts = [...drafts].map((one) => one());
    if (parts.includes(undefined)) return;
    const next = Object.assign({ ...view }, ...parts) as View;
    if (addressOf(next) === addressOf(view)) reload();
    else change(next);
  };
}
