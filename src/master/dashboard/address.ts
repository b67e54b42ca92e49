/**
 * The addresses of the pages, such as `#/nodes/n1`. They are in the fragment of the URL, because
 * the paths of the server belong to OpenSearch's API.
 */
import { useLayoutEffect, useState } from "preact/hooks";

export interface Address {
  /** The parts of the path. Empty for the first page. */
  readonly parts: readonly string[];
  readonly query: URLSearchParams;
}

/** Links to the sections of earlier releases lead to the page that has the section. */
const sectionPages: ReadonlyMap<string, string> = new Map([
  ["#health", "#/"],
  ["#shards", "#/indices"],
  ["#moves", "#/recoveries"],
  ["#unassigned", "#/recoveries"],
  ["#history", "#/timeline"],
  ["#latency", "#/masters"],
]);

export function linkTo(...parts: readonly (string | number)[]): string {
  return `#/${parts.map((part) => encoded(String(part))).join("/")}`;
}

/** Unlike `encodeURIComponent` and its inverse, `URLSearchParams` accepts any text. */
function encoded(part: string): string {
  return new URLSearchParams({ "": part }).toString().slice("=".length);
}

function decoded(part: string): string {
  return new URLSearchParams(`=${part.replaceAll("&", "%26")}`).get("") ?? "";
}

function currentAddress(): Address {
  const hash = sectionPages.get(location.hash) ?? location.hash;
  const [path = "", ...query] = hash.slice("#".length).split("?");
  const parts = path.split("/").filter((part) => part !== "");
  return { parts: parts.map(decoded), query: new URLSearchParams(query.join("?")) };
}

/** `visit` increases with each navigation. */
export function useAddress(): Address & { readonly visit: number } {
  const [address, setAddress] = useState(() => ({ ...currentAddress(), visit: 0 }));
  // A later effect would miss a change of the address directly after the first rendering.
  useLayoutEffect(() => {
    const onChange = (): void => {
      setAddress(({ visit }) => ({ ...currentAddress(), visit: visit + 1 }));
      scrollTo(0, 0);
    };
    addEventListener("hashchange", onChange);
    return () => {
      removeEventListener("hashchange", onChange);
    };
  }, []);
  return address;
}

/** Omits empty values. */
export function withQuery(path: string, values: Readonly<Record<string, string | number>>): string {
  const given = Object.entries(values).filter(([, value]) => value !== "");
  const query = new URLSearchParams(given.map(([name, value]) => [name, String(value)]));
  return given.length === 0 ? path : `${path}?${query.toString()}`;
}
