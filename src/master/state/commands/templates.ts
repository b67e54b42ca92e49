/** Commands that create, replace and delete index, component and legacy templates. */
import { counted } from "../../../common/base/counted.js";
import { boolean, list, string } from "../../../common/model/codec.js";
import type { Draft } from "../draft.js";
import { limits } from "../../../common/model/limits.js";
import { done, rejected, rejection, type CommandResult, type Rejection } from "../outcome.js";
import { changeBlock } from "../settings/protections.js";
import {
  bodyProblem,
  outlineOf,
  shallowBody,
  templateKey,
  templateKindCodec,
  type Template,
  type TemplateKind,
} from "../../../common/model/template.js";
import { firstProblem, invalid, wordProblem } from "../validation.js";
import { exactNumberProblem, introducedBy } from "../versions.js";
import type { CommandTable } from "./definition.js";
import type { Steps } from "../../../common/base/steps.js";
import { streamTemplateProblem } from "../streams/stream-templates.js";

export interface TemplateSet {
  readonly kind: "template.set";
  readonly template: TemplateKind;
  readonly name: string;
  /** Canonical JSON. */
  readonly body: string;
  readonly mustBeNew: boolean;
}

/** Deletes all named templates, or none if one is missing or still in use. */
export interface TemplateDelete {
  readonly kind: "template.delete";
  readonly template: TemplateKind;
  readonly names: readonly string[];
}

const since = introducedBy("templates", "a template");

export const templateCommands: CommandTable<TemplateSet | TemplateDelete> = {
  "template.set": {
    block: changeBlock,
    codec: { template: templateKindCodec, name: string, body: string, mustBeNew: boolean },
    validate: ({ template, name, body }) => {
      const problem = templateNameProblem(name);
      if (problem !== undefined) return problem;
      const where = `${template} template [${name}]`;
      const tree = shallowBody(body);
      if (tree === undefined) return invalid(where, "must be canonical JSON of an object");
      const wrong = bodyProblem(template, tree);
      return wrong === undefined ? undefined : invalid(where, `is invalid: ${wrong}`);
    },
    apply: setTemplate,
    since: (state, command) => since(state) ?? exactNumberProblem(state, command.body),
  },
  "template.delete": {
    block: changeBlock,
    codec: { template: templateKindCodec, names: list(string) },
    validate: namesProblem,
    apply: deleteTemplates,
    since,
  },
};

/** Applies the rules of OpenSearch, and also forbids slashes, because names appear in URLs. */
export function templateNameProblem(name: string): Rejection | undefined {
  const problem = wordProblem("template name", name, limits.templateNameLengthMax);
  if (problem !== undefined) return problem;
  const where = `template name [${name}]`;
  if (name.startsWith("_")) return invalid(where, "must not start with [_]");
  const forbidden = /[\s,#*/\\]/.exec(name)?.[0];
  if (forbidden !== undefined) return invalid(where, `must not contain [${forbidden}]`);
  if (name === name.toLowerCase()) return undefined;
  return invalid(where, `must be lowercase; use [${name.toLowerCase()}]`);
}

function namesProblem({ names }: TemplateDelete): Rejection | undefined {
  if (names.length === 0) return invalid("template names", "are missing; name at least one");
  if (names.length > limits.templatesCountMax) {
    return invalid("template names", `are more than ${String(limits.templatesCountMax)}`);
  }
  return firstProblem(names, (name) =>
    wordProblem("template name", name, limits.templateNameLengthMax),
  );
}

function* setTemplate(draft: Draft, command: TemplateSet): Steps<CommandResult> {
  const { template: kind, name, body, mustBeNew } = command;
  const key = templateKey(kind, name);
  const known = draft.before.templates.get(key);
  if (mustBeNew && known !== undefined) {
    const text = `${kind} template [${name}] already exists`;
    return rejected(rejection("invalid_argument", text, { template: name }));
  }
  if (known?.body === body) return done();
  const template = { kind, name, body };
  const why = componentsProblem(draft, template) ?? sizeProblem(draft, template, known);
  if (why !== undefined) return rejected(why);
  if (kind === "index") {
    const next = draft.before.templates.set(key, template);
    const changed = known ? [known, template] : [template];
    const problem = yield* streamTemplateProblem(draft.before, next, changed);
    if (problem !== undefined) return rejected(problem);
  }
  draft.setTemplate(key, template);
  return done();
}

function* deleteTemplates(
  draft: Draft,
  { template: kind, names }: TemplateDelete,
): Steps<CommandResult> {
  const { templates } = draft.before;
  const missing = names.find((name) => !templates.has(templateKey(kind, name)));
  if (missing !== undefined) {
    const text = `${kind} template [${missing}] missing`;
    return rejected(rejection("template_not_found", text, { template: missing }));
  }
  const why = kind === "component" ? stillInUseProblem(draft, new Set(names)) : undefined;
  if (why !== undefined) return rejected(why);
  const keys = names.map((name) => templateKey(kind, name));
  if (kind === "index") {
    const rest = keys.reduce((all, key) => all.delete(key), templates);
    const deleted = keys.flatMap((key) => templates.get(key) ?? []);
    const problem = yield* streamTemplateProblem(draft.before, rest, deleted);
    if (problem !== undefined) return rejected(problem);
  }
  for (const key of keys) draft.setTemplate(key, undefined);
  return done();
}

function componentsProblem(draft: Draft, template: Template): Rejection | undefined {
  if (template.kind !== "index") return undefined;
  const { templates } = draft.before;
  const { composedOf } = outlineOf(template);
  const missing = composedOf.filter((name) => !templates.has(templateKey("component", name)));
  if (missing.length === 0) return undefined;
  const text =
    `index template [${template.name}] specifies component templates [${missing.join(", ")}] ` +
    "that do not exist";
  return rejection("invalid_argument", text, { template: template.name });
}

function stillInUseProblem(draft: Draft, names: ReadonlySet<string>): Rejection | undefined {
  const users = draft.before.templates
    .sortedValues()
    .filter(({ kind }) => kind === "index")
    .filter((template) => outlineOf(template).composedOf.some((name) => names.has(name)));
  if (users.length === 0) return undefined;
  const text =
    `component templates [${[...names].join(", ")}] cannot be removed as they are still in use by ` +
    `index templates [${users.map(({ name }) => name).join(", ")}]`;
  return rejection("invalid_argument", text);
}

function sizeProblem(
  draft: Draft,
  template: Template,
  known: Template | undefined,
): Rejection | undefined {
  const { templates } = draft.before;
  const { templatesCountMax, templatesLengthMax } = limits;
  if (known === undefined && templates.size >= templatesCountMax) {
    const text = `the cluster has ${counted(templates.size, "template")}, the maximum; delete one first`;
    return rejection("limit_exceeded", text, { limit: templatesCountMax });
  }
  let length = template.body.length - (known?.body.length ?? 0);
  for (const { body } of templates.values()) length += body.length;
  if (length <= templatesLengthMax) return undefined;
  const text =
    `the templates would have ${String(length)} characters, more than ` +
    `${String(templatesLengthMax)}; delete some first`;
  return rejection("limit_exceeded", text, { limit: templatesLengthMax });
}
