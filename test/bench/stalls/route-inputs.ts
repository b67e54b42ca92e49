/** Generates inputs from the definition of an HTTP route: its paths, parameters and body. */
import { commonParameters, describedParameter } from "../../../src/common/rest/parameters.js";
import { filterPathLengthMax, httpPathPartLengthMax } from "../../../src/common/rest/limits.js";
import { bodiesOf, formatBodies, sampleOf } from "./body-inputs.js";
import { targetOf, type DescribedRoute, type HttpRequest, type Input } from "./input.js";
import { dataNodeName, largeIndex, scratch, scratchAlias } from "./large-state.js";
import { listOf, textShapes, widePatterns, word } from "./shapes.js";

/** The path and the other headers share one limit. */
const textLength = httpPathPartLengthMax - 1_024;

interface Variant {
  readonly name: string;
  /** By default, the path of the route that has the most parameters. */
  readonly path?: string;
  readonly parts?: Readonly<Record<string, string>>;
  readonly query?: string;
  readonly body?: () => HttpRequest["body"];
}

export function routeInputs(routes: readonly DescribedRoute[]): readonly Input[] {
  // All routes share the code for common parameters and for parsing, so each of those inputs goes
  // to only some of the routes.
  const withBody = routes.filter(({ body }) => body !== undefined);
  return routes.flatMap((route, position) => {
    const isTurn = (at: number): boolean => at % 4 === withBody.indexOf(route) % 4;
    const common = Object.keys(commonParameters).filter((_, at) => at === position % 16);
    const variants = [
      ...pathVariants(route),
      ...queryVariants([...(route.parameters ?? []), ...common]),
      ...(isChange(route) ? [] : responseVariants(route)),
      ...(route.body === undefined ? [] : bodiesOf(route.body.schema)),
      ...formatBodies.filter((_, at) => isTurn(at)),
    ];
    return variants.map((variant): Input => ({
      target: targetOf(route),
      name: variant.name,
      isChange: isChange(route),
      requests: () => [requestOf(route, variant)],
    }));
  });
}

function isChange({ permission }: DescribedRoute): boolean {
  return permission !== "read" && permission !== "open";
}

function partsOf(path: string): readonly string[] {
  return path.match(/(?<=:)\w+/g) ?? [];
}

function* pathVariants(route: DescribedRoute): Generator<Variant, undefined> {
  const seen = new Set<string>();
  for (const path of route.paths) {
    yield { name: path, path };
    for (const part of partsOf(path).filter((one) => !seen.has(one))) {
      seen.add(part);
      const texts = Object.entries(textShapes).map(([name, text]) => [name, text(textLength)]);
      const sample = samplePart(route, part);
      const more = [
        ["wide patterns", widePatterns()],
        ["repeated value", listOf(textLength / (sample.length + 1), () => sample).join(",")],
        ["date math", `%3C${scratch}-%7Bnow${"-1h".repeat(textLength / 3 - 30)}%7D%3E`],
      ];
      for (const [name = "", text = ""] of [...texts, ...more]) {
        yield { name: `:${part}: ${name}`, path, parts: { [part]: text } };
      }
    }
  }
  return undefined;
}

function* queryVariants(names: readonly string[]): Generator<Variant, undefined> {
  yield { name: "many parameters", query: listOf(textLength / 5, word).join("&") };
  for (const name of names) {
    const { type, enum: values } = describedParameter(name);
    if (type === "boolean" || values !== undefined) continue;
    for (const [shape, text] of Object.entries(textShapes)) {
      yield { name: `?${name}: ${shape}`, query: `${name}=${text(textLength)}` };
    }
  }
  return undefined;
}

/** Queries that make the response large or expensive. */
function* responseVariants(route: DescribedRoute): Generator<Variant, undefined> {
  const { parameters = [], paths } = route;
  const flags = parameters.filter(
    (name) => describedParameter(name).type === "boolean" && !/^(help|wait_|ensure_)/.test(name),
  );
  const level = parameters.includes("level") ? ["level=shards"] : [];
  const all = [...flags, ...level, "human"].join("&");
  const filters = listOf(filterPathLengthMax / 10, (at) => `**.*${word(at)}*`).join(",");
  const queries = {
    "all flags": `${all}&pretty&format=json`,
    "YAML response": `${all}&format=yaml`,
    "CBOR response": `${all}&format=cbor`,
    "wide filter_path": `${all}&format=json&filter_path=${filters}`,
    ...(parameters.includes("h") && {
      "many columns": `h=${listOf(textLength / 2, () => "*").join(",")}`,
      "all columns": "h=*&v",
    }),
  };
  // The path with an index selects the largest index. The first path usually selects all indices.
  const withIndex = paths.find((path) => path.includes(":index"));
  for (const path of new Set([paths[0] ?? "", withIndex ?? paths[0] ?? ""])) {
    for (const [name, query] of Object.entries(queries)) {
      yield { name: `${path}: ${name}`, path, query };
    }
  }
  return undefined;
}

function samplePart(route: DescribedRoute, part: string): string {
  const target = targetOf(route);
  if (part === "block") return "write";
  if (!isChange(route)) {
    if (part === "index" || part === "indices") return largeIndex;
    return /metric|node/.test(part) ? "_all" : "*";
  }
  if (part.startsWith("node")) return dataNodeName(0);
  if (part === "newIndex" || target === "PUT /:index") return `${scratch}-new`;
  if (part === "name") return `${scratch}-name`;
  return target.includes("_rollover") ? scratchAlias : scratch;
}

function requestOf(route: DescribedRoute, variant: Variant): HttpRequest {
  const { methods, paths, body: expected } = route;
  const longest = paths.toSorted((a, b) => partsOf(b).length - partsOf(a).length)[0] ?? "";
  const { path = longest, parts = {}, query, body } = variant;
  const filled = path.replace(
    /:(\w+)/g,
    (_, part: string) => parts[part] ?? samplePart(route, part),
  );
  // Without these parameters, some reads would wait for seconds.
  const waits = (isChange(route) ? [] : (route.parameters ?? [])).filter((name) =>
    /^(wait_for_)?timeout$|^interval$/.test(name),
  );
  const queries = [...waits.map((name) => `${name}=1ms`), ...(query === undefined ? [] : [query])];
  const sample = expected?.required === true ? (sampleOf(expected.schema) as object) : undefined;
  return {
    method: methods[0] ?? "GET",
    path: queries.length === 0 ? filled : `${filled}?${queries.join("&")}`,
    body: body === undefined ? sample : body(),
  };
}
