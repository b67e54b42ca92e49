/** Merges templates in steps, so that many or large templates do not block the event loop. */
import type { Steps } from "../../../../common/base/steps.js";
import {
  emptyTemplate,
  type ParsedPart,
  parsedTemplate,
  type ResolvedTemplate,
  withPart,
} from "../../../state/indices/apply-templates.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { outlineOf, type Template, templateKey } from "../../../../common/model/template.js";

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
      composed = yield* withPart(composed, part);
    }
    return yield* withPart(composed, yield* parsedTemplate(template));
  }
}

/** Fills the cache of `outlineOf`, which is empty after a start. */
export function* readOutlines({ templates }: ClusterState): Steps<void> {
  for (const template of templates.values()) {
    outlineOf(template);
    yield;
  }
}
