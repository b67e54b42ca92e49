/** `/_index_template`, `/_component_template` and legacy `/_template`, and their simulation. */
import { MasterError } from "../../../../common/base/errors.js";
import { globOf } from "../../../../common/base/glob.js";
import type { Steps } from "../../../../common/base/steps.js";
import {
  bestTemplate,
  type ResolvedTemplate,
  withIndexName,
} from "../../../state/indices/apply-templates.js";
import { replicaWarnings } from "../../../state/indices/allocation-forecast.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { newIndexSettings } from "../../../state/settings/requested-settings.js";
import {
  outlineOf,
  type Template,
  templateKey,
  type TemplateKind,
} from "../../../../common/model/template.js";
import { writeOptions } from "../../operations/indices.js";
import { illegalArgument, invalidRequest, RestError } from "../../../../common/rest/errors.js";
import { LazyJson, membersInSteps } from "../../../../common/rest/lazy-json.js";
import { flagOf } from "../../../../common/rest/parameters.js";
import {
  changeRoute,
  readRoute,
  type ApiRoute,
  type ChangeRequest,
  type HttpDeps,
  type ReadRequest,
  type RouteResponse,
} from "../../rest/route.js";
import {
  acknowledged,
  count,
  described,
  indexParts,
  listOf,
  mapOf,
  object,
  open,
  optionalBody,
  requiredBody,
  responseBody,
  text,
  type RequestBody,
} from "../../rest/schema.js";
import { nestedSettings } from "../responses/settings.js";
import { tidyMapping } from "../responses/shown-mappings.js";
import {
  aliasesOf,
  shownTemplate,
  templateBodyOf,
  templateText,
} from "../requests/template-bodies.js";
import { overlappingTemplates } from "../../operations/pattern-overlap.js";
import { requireTemplateName, requireValidTemplate } from "../requests/template-checks.js";
import { readOutlines, TemplateComposer } from "../requests/template-composer.js";
import { templateFeatureWarnings, templateWarnings } from "../requests/mapping-warnings.js";
import { limitIn } from "../../operations/limited-state.js";

const template = { "template?": object(indexParts), "version?": count, "_meta?": open };
const indexTemplate = object({
  index_patterns: described(
    listOf(text),
    "Names of indices that use the template. `*` is a wildcard",
  ),
  ...template,
  "composed_of?": listOf(text),
  "priority?": count,
  "data_stream?": object({ "timestamp_field?": object({ name: text }) }),
});

function writeRoutes(kind: TemplateKind, path: string, body: RequestBody): readonly ApiRoute[] {
  return [
    changeRoute({
      methods: ["PUT", "POST"],
      paths: [path],
      operation: "CreateIndex",
      summary: "Create or replace a template",
      parameters: ["create", "cause", ...(kind === "legacy" ? ["order"] : [])],
      body,
      response: acknowledged,
      respond: (change, deps) => putTemplate(kind, change, deps),
    }),
    changeRoute({
      methods: ["DELETE"],
      paths: [path],
      operation: "CreateIndex",
      summary: "Delete templates",
      response: acknowledged,
      respond: (change, deps) => removeTemplates(kind, change, deps),
    }),
  ];
}

const simulation = {
  methods: ["POST"],
  operation: "GetIndexMetadata",
  parameters: ["cause", "create"],
  body: optionalBody(indexTemplate),
  response: responseBody(
    "SimulatedIndex",
    object({
      "template?": object({ settings: open, "mappings?": open, aliases: open }),
      "overlapping?": listOf(object({ name: text, index_patterns: listOf(text) })),
    }),
  ),
} as const;

export const templateRoutes: readonly ApiRoute[] = [
  readRoute({
    paths: ["/_index_template", "/_index_template/:name"],
    summary: "Index templates",
    parameters: ["flat_settings"],
    response: responseBody(
      "IndexTemplates",
      object({ index_templates: listOf(object({ name: text, index_template: open })) }),
    ),
    respond: (request) => templateList("index", request),
  }),
  readRoute({
    paths: ["/_component_template", "/_component_template/:name"],
    summary: "Component templates",
    parameters: ["flat_settings"],
    response: responseBody(
      "ComponentTemplates",
      object({ component_templates: listOf(object({ name: text, component_template: open })) }),
    ),
    respond: (request) => templateList("component", request),
  }),
  readRoute({
    paths: ["/_template", "/_template/:name"],
    summary: "Legacy templates",
    parameters: ["flat_settings"],
    response: responseBody(
      "LegacyTemplates",
      mapOf(object({ index_patterns: listOf(text), order: count })),
    ),
    respond: legacyTemplatesOf,
  }),
  ...writeRoutes("index", "/_index_template/:name", requiredBody(indexTemplate)),
  ...writeRoutes("component", "/_component_template/:name", requiredBody(object(template))),
  ...writeRoutes(
    "legacy",
    "/_template/:name",
    requiredBody(
      object({
        "index_patterns?": listOf(text),
        "order?": count,
        "version?": count,
        ...indexParts,
      }),
    ),
  ),
  changeRoute({
    ...simulation,
    paths: ["/_index_template/_simulate", "/_index_template/_simulate/:name"],
    summary: "Show the settings, mappings and aliases that a template gives to an index",
    respond: async (change) =>
      change.slicer.runAll(simulateTemplate(change, (await change.read()).state)),
  }),
  changeRoute({
    ...simulation,
    paths: ["/_index_template/_simulate_index/:name"],
    summary: "Show the settings, mappings and aliases that a new index with this name would get",
    respond: async (change) =>
      change.slicer.runAll(simulateIndex(change, (await change.read()).state)),
  }),
];

async function putTemplate(
  kind: TemplateKind,
  change: ChangeRequest,
  deps: HttpDeps,
): Promise<unknown> {
  const { query, context, slicer } = change;
  const name = change.part("name");
  const body = await slicer.runAll(templateBodyOf(kind, change.body, query["order"]));
  requireTemplateName(name);
  const { state } = await change.read();
  const template = { kind, name, body: await slicer.runAll(templateText(body)) };
  const mustBeNew = flagOf(query, "create");
  if (mustBeNew) requireNew(template, state);
  await slicer.runAll(requireValidTemplate(template, state));
  if (kind === "index") {
    const { settings } = await slicer.runAll(new TemplateComposer().compose(template, state));
    const named = { fields: {}, named: Object.fromEntries(settings) };
    const { settings: indexSettings } = newIndexSettings(named, state);
    change.warn(replicaWarnings(state, { name, settings: indexSettings }));
  }
  change.warn(await slicer.runAll(templateFeatureWarnings(template, state)));
  change.warn(await slicer.runAll(templateWarnings(body, state)));
  if (slicer.due()) await slicer.pause();
  await deps.writer.write(
    { kind: "template.set", template: kind, name, body: template.body, mustBeNew },
    writeOptions(context),
  );
  return { acknowledged: true };
}

function requireNew({ kind, name }: Template, { templates }: ClusterState): void {
  if (!templates.has(templateKey(kind, name))) return;
  const what = kind === "legacy" ? "index_template" : `${kind} template`;
  throw illegalArgument(`${what} [${name}] already exists; leave out [create] to replace it`);
}

async function removeTemplates(
  kind: TemplateKind,
  change: ChangeRequest,
  deps: HttpDeps,
): Promise<unknown> {
  const { state } = await change.read();
  const expression = change.part("name");
  const names = selectedTemplates(kind, expression, state).map(({ name }) => name);
  if (names.length > 0) {
    await change.slicer.runAll(readOutlines(state));
    const command = { kind: "template.delete", template: kind, names } as const;
    await deps.writer.write(command, writeOptions(change.context));
  } else if (expression !== "*") {
    const text = `index_template [${expression}] missing`;
    throw new MasterError("template_not_found", text, { template: expression });
  }
  return { acknowledged: true };
}

export function selectedTemplates(
  kind: TemplateKind,
  expression: string,
  state: ClusterState,
): readonly Template[] {
  const isSelected = globOf(expression === "" ? "*" : expression);
  const all = state.templates
    .sortedValues()
    .filter((one) => one.kind === kind && isSelected(one.name));
  const limit = limitIn(state);
  if (limit === undefined) return all;
  const allowed = all.filter((one) =>
    outlineOf(one).indexPatterns.every((pattern) => limit.covers(pattern)),
  );
  if (allowed.length > 0 || /^$|\*/.test(expression)) return allowed;
  const name = expression.slice(0, 100);
  throw limit.denial(`read the template [${name}], which is missing or applies to other indices`);
}

function templateList(
  kind: "index" | "component",
  { view: { state }, part, query }: ReadRequest,
): RouteResponse {
  const expression = part("name");
  const found = selectedTemplates(kind, expression, state);
  if (found.length === 0 && expression !== "" && !expression.includes("*")) {
    const text = `${kind} template matching [${expression}] not found`;
    throw new RestError(404, "resource_not_found_exception", text);
  }
  const items = membersInSteps(found, function* (one) {
    return { name: one.name, [`${kind}_template`]: yield* shownTemplate(one, query) };
  });
  const status = found.length === 0 && expression !== "" ? 404 : 200;
  return { body: new LazyJson("{}", [[`${kind}_templates`, new LazyJson("[]", items)]]), status };
}

async function legacyTemplatesOf(request: ReadRequest): Promise<RouteResponse> {
  const { view, part, query, slicer } = request;
  const names = part("name");
  const found = new Set<Template>();
  for (const name of new Set(names.split(","))) {
    for (const one of selectedTemplates("legacy", name, view.state)) found.add(one);
    if (slicer.due()) await slicer.pause();
  }
  const members = membersInSteps(found, (one) => shownTemplate(one, query));
  return {
    body: new LazyJson("{}", members),
    status: found.size === 0 && names !== "" ? 404 : 200,
  };
}

function* simulateTemplate(change: ChangeRequest, state: ClusterState): Steps<unknown> {
  yield* readOutlines(state);
  const name = change.part("name");
  const template =
    change.body === undefined
      ? storedTemplate(name, state)
      : yield* requestedTemplate(name, change, state);
  const composed = yield* new TemplateComposer().compose(template, state);
  return yield* simulationBody(composed, yield* othersOverlapping(template, state));
}

/** A template in the body counts as if it were stored. */
function* simulateIndex(change: ChangeRequest, state: ClusterState): Steps<unknown> {
  yield* readOutlines(state);
  const name = change.part("name");
  const requested =
    change.body === undefined ? undefined : yield* requestedTemplate("", change, state);
  const simulatedState =
    requested === undefined
      ? state
      : {
          ...state,
          templates: state.templates.set(templateKey("index", requested.name), requested),
        };
  const best = yield* bestTemplate(name, simulatedState);
  if (best === undefined) return {};
  const composed = withIndexName(yield* new TemplateComposer().compose(best, simulatedState), name);
  return yield* simulationBody(composed, yield* othersOverlapping(best, state));
}

function* requestedTemplate(
  name: string,
  { body, query }: ChangeRequest,
  state: ClusterState,
): Steps<Template> {
  const parsed = yield* templateBodyOf("index", body);
  const text = yield* templateText(parsed);
  const template = { kind: "index", name: name || unusedName(state), body: text } as const;
  if (flagOf(query, "create")) requireNew(template, state);
  yield* requireValidTemplate(template, state);
  return template;
}

function unusedName({ templates }: ClusterState): string {
  let name = "simulated-template";
  while (templates.has(templateKey("index", name))) name += "-";
  return name;
}

function storedTemplate(name: string, { templates }: ClusterState): Template {
  if (name === "") {
    const text = "either index name or index template body must be specified for simulation";
    throw invalidRequest(text);
  }
  const template = templates.get(templateKey("index", name));
  if (template !== undefined) return template;
  const text = `unable to simulate template [${name}] that does not exist`;
  throw new MasterError("invalid_argument", text, { template: name });
}

function* othersOverlapping(template: Template, state: ClusterState): Steps<readonly Template[]> {
  const { indexPatterns } = outlineOf(template);
  return [
    ...(yield* overlappingTemplates("index", indexPatterns, state)).filter(
      ({ name }) => name !== template.name,
    ),
    ...(yield* overlappingTemplates("legacy", indexPatterns, state)),
  ];
}

function* simulationBody(template: ResolvedTemplate, others: readonly Template[]): Steps<unknown> {
  const { settings, mapping, aliases } = template;
  return {
    template: {
      settings: nestedSettings(Object.fromEntries(settings)),
      ...(Object.keys(mapping).length === 0 ? {} : { mappings: yield* tidyMapping(mapping) }),
      aliases: yield* aliasesOf(aliases),
    },
    overlapping: others.map((one) => ({
      name: one.name,
      index_patterns: outlineOf(one).indexPatterns,
    })),
  };
}
