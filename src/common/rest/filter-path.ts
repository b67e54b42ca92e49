/** Query parameter `filter_path`: selects fields of a response, as in OpenSearch. */
import { isJsonObject } from "../base/canonical-json.js";
import { MasterError } from "../base/errors.js";
import { globOf } from "../base/glob.js";
import { objectOf } from "../base/large-json.js";
import { filterPathLengthMax } from "./limits.js";
import { chained, withoutRuns, LazyJson, type Member } from "./lazy-json.js";
import type { Query } from "./parameters.js";

/**
 * The names of a dotted path that remain to be matched, as a linked list. `end` means that the path
 * ends here.
 */
type Path = PathStep | "end";

interface PathStep {
  /** Undefined for `**`, which matches one or more levels. */
  readonly matches: ((name: string) => boolean) | undefined;
  readonly next: Path;
}

interface Filter {
  /** Undefined if everything is included. */
  readonly included: ReadonlySet<Path> | undefined;
  readonly excluded: ReadonlySet<Path>;
}

/**
 * Returns the selected part of a response, or all of it if the query has no `filter_path`. A path
 * that begins with `-` excludes fields. `*` matches part of a name, `**` one or more levels, and
 * `\.` is a dot in a name.
 *
 * @throws MasterError `invalid_argument`
 */
export function filtered(value: unknown, query: Query): unknown {
  const given = query["filter_path"] ?? "";
  const paths = given.split(",").flatMap((path) => (path.trim() === "" ? [] : [path.trim()]));
  if (paths.length === 0) return value;
  if (given.length > filterPathLengthMax || paths.includes("-")) {
    const text =
      `[filter_path] can have at most ${String(filterPathLengthMax)} characters; ` +
      "a path such as [-status] excludes a field";
    throw new MasterError("invalid_argument", text);
  }
  const excluded = paths.filter((path) => path.startsWith("-"));
  const included = paths.filter((path) => !path.startsWith("-"));
  const filter = {
    included: included.length === 0 ? undefined : new Set(included.map(toPath)),
    excluded: new Set(excluded.map((path) => toPath(path.slice(1)))),
  };
  if (!(value instanceof LazyJson)) return selectedValue(value, filter) ?? {};
  const scope = scopeOf(filter);
  if (scope === "all") return value;
  const members = scope === "none" ? [] : selectedMembers(value, scope);
  return new LazyJson(value.brackets, members);
}

function toPath(text: string): Path {
  const names = text.replace(/\.+$/, "").split(/(?<!\\)\./);
  return names.reduceRight<Path>((next, name) => {
    const matches = name === "**" ? undefined : globOf(name.replaceAll("\\.", "."));
    return { matches, next };
  }, "end");
}

/**
 * Returns "all" if the filter selects the whole value, "none" if it selects nothing, and otherwise
 * the filter for the members of the value.
 */
function scopeOf({ included, excluded }: Filter): Filter | "all" | "none" {
  const isIncluded = included === undefined || included.has("end");
  if (excluded.has("end") || (!isIncluded && included.size === 0)) return "none";
  if (isIncluded && excluded.size === 0) return "all";
  return { included: isIncluded ? undefined : included, excluded };
}

function selectedValue(value: unknown, filter: Filter): unknown {
  const scope = scopeOf(filter);
  if (scope === "all") return value;
  if (scope === "none") return undefined;
  if (!isJsonObject(value) && !Array.isArray(value)) {
    return scope.included === undefined ? value : undefined;
  }
  const isList = Array.isArray(value);
  const all: readonly Member[] = Object.entries(value);
  const members = all.flatMap(([name, member]) => {
    const selected = selectedValue(member, isList ? scope : filterBelow(scope, name));
    return selected === undefined ? [] : [[name, selected] as const];
  });
  if (members.length === 0) return undefined;
  return isList ? members.map(([, member]) => member) : objectOf(members);
}

/** Yields undefined for each skipped member, so that other work can run while many are skipped. */
function* selectedMembers(
  { brackets, members }: LazyJson,
  scope: Filter,
): Generator<Member | undefined, undefined> {
  for (const member of withoutRuns(members)) {
    if (member === undefined) {
      yield undefined;
      continue;
    }
    const [name, value] = member;
    // List items have no names, so paths ignore the list level.
    const filter = brackets === "[]" ? scope : filterBelow(scope, name);
    const selected =
      value instanceof LazyJson
        ? yield* selectedLazyJson(value, filter)
        : selectedValue(value, filter);
    yield selected === undefined ? undefined : [name, selected];
  }
}

/**
 * Reads ahead to the first selected member. Returns undefined if there is none, so that the caller
 * omits the value together with its name.
 */
function* selectedLazyJson(
  value: LazyJson,
  filter: Filter,
): Generator<undefined, LazyJson | undefined> {
  const scope = scopeOf(filter);
  if (scope === "all") return value;
  if (scope === "none") return undefined;
  const members = selectedMembers(value, scope);
  // Returning from a `for...of` loop would close `members`, which the result still reads.
  for (let next = members.next(); next.done !== true; next = members.next()) {
    if (next.value !== undefined) {
      return new LazyJson(value.brackets, chained([next.value], members));
    }
    yield undefined;
  }
  return undefined;
}

function filterBelow({ included, excluded }: Filter, name: string): Filter {
  return { included: included && pathsBelow(included, name), excluded: pathsBelow(excluded, name) };
}

/**
 * Returns the remainder of each path whose first step matches `name`; a path that starts with `**`
 * is also kept whole, so that it can match more levels.
 */
function pathsBelow(paths: Iterable<Path>, name: string): Set<Path> {
  const next = new Set<Path>();
  for (const path of paths) {
    if (path === "end") continue;
    if (path.matches === undefined) next.add(path).add(path.next);
    else if (path.matches(name)) next.add(path.next);
  }
  return next;
}
