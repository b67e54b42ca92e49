/** Moves the focus to another element if the focused one disappears, such as a removed filter. */
import type { RefObject } from "preact";
import { useEffect, useRef } from "preact/hooks";

export function useKeptFocus(other: RefObject<HTMLElement | null>): void {
  const focused = useRef<Element>(undefined);
  useEffect(() => {
    const note = (): void => {
      focused.current = document.activeElement ?? undefined;
    };
    addEventListener("focusin", note);
    return () => {
      removeEventListener("focusin", note);
    };
  }, []);
  useEffect(() => {
    const isLost =
      focused.current?.isConnected === false && document.activeElement === document.body;
    if (isLost) other.current?.focus({ preventScroll: true });
  });
}
