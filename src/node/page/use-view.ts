/** Keeps the view in the address, and passes it to all parts of the page. */
import { type Context, createContext } from "preact";
import { useContext, useLayoutEffect, useMemo, useState } from "preact/hooks";

import { addressOf, firstView, type View, viewAt } from "./model/view.js";

export interface Controls {
  readonly view: View;
  /** Invalid parts of the address. */
  readonly ignored: readonly string[];
  /** Rises whenever all data must be loaded again. */
  readonly round: number;
  /** With `replace`, the back button skips the change. */
  readonly change: (parts: Partial<View>, how?: "replace") => void;
  readonly reload: () => void;
}

const nothing = (): void => undefined;
export const ViewContext: Context<Controls> = createContext<Controls>({
  view: firstView,
  ignored: [],
  round: 0,
  change: nothing,
  reload: nothing,
});

export function useView(): Controls {
  return useContext(ViewContext);
}

export function useAddress(): Controls {
  const [address, setAddress] = useState(location.hash);
  const [round, setRound] = useState(0);
  useLayoutEffect(() => {
    const onChange = (): void => {
      setAddress(location.hash);
    };
    addEventListener("hashchange", onChange);
    return () => {
      removeEventListener("hashchange", onChange);
    };
  }, []);
  const actions = useMemo(
    (): Pick<Controls, "change" | "reload"> => ({
      change: (parts, how) => {
        const before = viewAt(location.hash).view;
        const next = addressOf({ ...before, ...parts });
        if (next === addressOf(before)) return;
        history[how === "replace" ? "replaceState" : "pushState"](null, "", next);
        setAddress(location.hash);
      },
      reload: () => {
        setRound((count) => count + 1);
      },
    }),
    [],
  );
  return useMemo(() => ({ ...viewAt(address), round, ...actions }), [address, round]);
}
