/** Merges templates in steps, so that many or large templates do not block the event loop. */
import type { JsonObject } from "../../base/canonical-json.js";
import {
  bodyOf,
  emptyTemplate,
  parsedPart,
  type ParsedPart,
  type ResolvedTemplate,
  withPart,
} from "../../state/apply-templates.js";
import type { ClusterState } from "../../state/model.js";
import { outlineOf, type Template, templateKey } from "../../state/template.js";

/** Work that yields wherever other work may run. `Slicer.runAll` runs it. */
export type Steps<Result = void> = Generator<undefined, Result>;

/** Serves one request, and parses each component template only once. */
export class TemplateComposer {
  readonly #components = new Map<Template, ParsedPart>();

  /**
   * Merges an index template with its components.
   *
   * @throws MasterError if they cannot be merged
   */
  *compose(template: Template, { templates }: ClusterState): Steps<ResolvedTemplate> {
    let composed = emptyTemplate;
    for (const name of outlineOf(template).composedOf) {
      const component = templates.get(templateKey("component", name));
      if (component === undefined) continue;
      const part = this.#components.get(component) ?? (yield* parsedTemplate(component));
      this.#components.set(component, part);
      composed = withPart(composed, part);
      yield;
    }
    return withPart(composed, yield* parsedTemplate(template));
  }
}

export function* parsedTemplate(template: Template): Steps<ParsedPart> {
  const part = partOf(template);
  yield;
  const parsed = parsedPart(part);
  yield;
  return parsed;
}

/** Returns the settings, mappings and aliases of one template, without those of its components. */
export function partOf(template: Template): JsonObject {
  const body = bodyOf(template);
  return template.kind === "legacy" ? body : ((body["template"] ?? {}) as JsonObject);
}

/** Fills the cache of `outlineOf`, which is empty after a start. */
export function* readOutlines({ templates }: ClusterState): Steps {
  for (const template of templates.values()) {
    outlineOf(template);
    yield;
  }
}
