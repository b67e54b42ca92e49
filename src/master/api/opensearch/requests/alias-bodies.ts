/** Parses the bodies of alias requests, and formats aliases for responses as OpenSearch does. */
import { isJsonObject, type JsonObject } from "../../../../common/base/canonical-json.js";
import { parseJson } from "../../../../common/base/exact-number.js";
import { keysOf } from "../../../../common/base/large-json.js";
import { mapSteps, type Steps, withConvertedErrors } from "../../../../common/base/steps.js";
import type { GivenAlias } from "../../../state/indices/requested-aliases.js";
import { illegalArgument, RestError } from "../../../../common/rest/errors.js";
import {
  anyObject,
  type Field,
  type Fields,
  flagField,
  parseFailure,
  parseObject,
  textsField,
  textOrNumberField,
} from "./object-parser.js";
import { requireSmallFilter } from "./request-sizes.js";

/** The names of indices and aliases can be patterns. */
export type RequestedAction =
  | {
      readonly kind: "add";
      readonly indices: readonly string[];
      readonly aliases: readonly string[];
      readonly options: JsonObject;
    }
  | {
      readonly kind: "remove";
      readonly indices: readonly string[];
      readonly aliases: readonly string[];
      /**
       * If true, each alias to remove must exist, and if false, none needs to. If undefined, the
       * request fails only if none of the aliases exists.
       */
      readonly mustExist: boolean | undefined;
    }
  | { readonly kind: "removeIndex"; readonly indices: readonly string[] };

const optionFields: Fields = {
  filter: anyObject,
  routing: textOrNumberField,
  index_routing: textOrNumberField,
  search_routing: textOrNumberField,
  is_write_index: flagField,
  is_hidden: flagField,
};

const fieldsOfActions: Readonly<Record<string, Fields>> = {
  add: {
    ...nameFields("index", "indices"),
    ...nameFields("alias", "aliases"),
    ...optionFields,
  },
  remove: {
    ...nameFields("index", "indices"),
    ...nameFields("alias", "aliases"),
    must_exist: flagField,
  },
  remove_index: {
    ...nameFields("index", "indices"),
    alias: unsupportedField("alias"),
    aliases: unsupportedField("aliases"),
  },
};

const actionFields: Fields = Object.fromEntries(
  Object.entries(fieldsOfActions).map(([action, fields]): [string, Field] => [
    action,
    { kinds: ["object"], parse: (given) => parseObject(action, given, fields) },
  ]),
);

const bodyFields: Fields = {
  actions: {
    kinds: ["list", "object"],
    parse: (given) => (Array.isArray(given) ? (given as unknown[]) : [given]),
  },
};

/** Parses the body of `POST /_aliases`. @throws RestError */
export function* actionsOf(body: unknown): Steps<readonly RequestedAction[]> {
  const { actions = [] } = parseObject("aliases", body, bodyFields) as {
    readonly actions?: readonly unknown[];
  };
  const inContext = (thrown: unknown): RestError =>
    parseFailure("[aliases] failed to parse field [actions]", thrown);
  if (actions.length > 0) return yield* withConvertedErrors(mapSteps(actions, actionOf), inContext);
  throw illegalArgument("No action specified; use [add], [remove] or [remove_index] in [actions]");
}

function actionOf(given: unknown): RequestedAction {
  const [first, second] = Object.entries(parseObject("alias_action", given, actionFields));
  if (first === undefined) {
    // OpenSearch reports an empty action with this error type.
    throw new RestError(
      400,
      "null_pointer_exception",
      "an action is empty; use [add], for example",
    );
  }
  if (second !== undefined) {
    const cause = illegalArgument("Too many operations declared on operation entry");
    throw parseFailure("Failed to build [alias_action]", cause);
  }
  const [action, fields] = first as readonly [string, JsonObject];
  const indices = namesIn(action, fields, ["index", "indices"]);
  if (action === "remove_index") return { kind: "removeIndex", indices };
  const aliases = namesIn(action, fields, ["alias", "aliases"]);
  if (action === "remove") {
    const { must_exist: mustExist } = fields as { readonly must_exist?: boolean };
    return { kind: "remove", indices, aliases, mustExist };
  }
  requireSmallFilter(fields);
  const options = Object.entries(fields).filter(([name]) => Object.hasOwn(optionFields, name));
  return { kind: "add", indices, aliases, options: Object.fromEntries(options) };
}

function unsupportedField(name: string): Field {
  const parse = (): never => {
    throw illegalArgument(`[${name}] is unsupported for [remove_index]; use [remove] for aliases`);
  };
  return { kinds: textsField.kinds, parse };
}

/** Defines a field for one name and a field for several, both of which parse to a list. */
function nameFields(one: string, many: string): Fields {
  const requireNotEmpty = (name: string): void => {
    if (name === "") throw illegalArgument(`[${one}] can't be empty string`);
  };
  return {
    [one]: {
      kinds: ["text"],
      parse: (given) => {
        requireNotEmpty(String(given));
        return [given];
      },
    },
    [many]: {
      kinds: textsField.kinds,
      parse: (given) => {
        const names = textsField.parse(given) as readonly string[];
        if (names.length === 0) throw illegalArgument(`[${many}] can't be empty`);
        names.forEach(requireNotEmpty);
        return names;
      },
    },
  };
}

function namesIn(
  action: string,
  fields: JsonObject,
  [one, many]: readonly [string, string],
): readonly string[] {
  const [single, several] = [fields[one], fields[many]] as (readonly string[] | undefined)[];
  if (single !== undefined && several !== undefined) {
    const cause = illegalArgument(`Only one of [${one}] and [${many}] is supported`);
    const inner = parseFailure(`[${action}] failed to parse field [${many}]`, cause);
    throw parseFailure(`[alias_action] failed to parse field [${action}]`, inner);
  }
  const names = single ?? several;
  if (names !== undefined) return names;
  throw illegalArgument(`One of [${one}] or [${many}] is required in [${action}]`);
}

const alternativeSpellings: Readonly<Record<string, string>> = {
  indexRouting: "index_routing",
  "index-routing": "index_routing",
  searchRouting: "search_routing",
  "search-routing": "search_routing",
};

/**
 * Parses the path and body of a request that adds one alias. Names in the body override those in
 * the path. Fields with null are ignored.
 *
 * @throws RestError
 */
export function addActionOf(
  body: unknown,
  path: Readonly<{ index: string; name: string }>,
): RequestedAction {
  const { index = path.index, alias = path.name, ...options } = singleAliasOf(body);
  const indices = [index].flat().map(String).join(",").split(",");
  if (indices.every((name) => name === "")) {
    throw illegalArgument("[indices] can't be empty: name them in the path, or in [index]");
  }
  if (alias === "") {
    throw illegalArgument("[alias] can't be empty string: name it in the path, or in [alias]");
  }
  requireSmallFilter(options);
  return { kind: "add", indices, aliases: [String(alias)], options };
}

function singleAliasOf(body: unknown): JsonObject {
  const given = isJsonObject(body) ? body : {};
  const entries = keysOf(given).flatMap((key) => {
    const value = given[key];
    if (value === null) return [];
    const name = alternativeSpellings[key] ?? key;
    const isFilter = name === "filter";
    if (!singleAliasFields.includes(name) || isFilter !== isJsonObject(value)) {
      const known = singleAliasFields.join(", ");
      throw illegalArgument(
        isFilter
          ? "unknown field [filter]; a filter must be an object"
          : `unknown field [${key}]; use [${known}]`,
      );
    }
    return [[name, valueOf(name, value)]];
  });
  return Object.fromEntries(entries) as JsonObject;
}

const singleAliasFields: readonly string[] = ["index", "alias", ...Object.keys(optionFields)];

/** If a field is a list, its last value counts, as in OpenSearch. Only `index` keeps its list. */
function valueOf(name: string, given: unknown): unknown {
  const value: unknown = Array.isArray(given) && name !== "index" ? given.at(-1) : given;
  return name.startsWith("is_") ? flagField.parse(value) : value;
}

export function shownAlias({ filter, options }: GivenAlias): object {
  const { indexRouting, searchRouting, isWriteIndex, isHidden } = options;
  return {
    ...(filter === "" ? {} : { filter: filterOf(filter) }),
    ...(indexRouting === undefined ? {} : { index_routing: indexRouting }),
    ...(searchRouting === undefined ? {} : { search_routing: searchRouting }),
    ...(isWriteIndex === undefined ? {} : { is_write_index: isWriteIndex }),
    ...(isHidden === undefined ? {} : { is_hidden: isHidden }),
  };
}

/** Returns the text itself if it is not JSON: gRPC clients can store any text as a filter. */
function filterOf(text: string): unknown {
  try {
    return parseJson(text);
  } catch {
    return text;
  }
}
