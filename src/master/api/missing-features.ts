/** Finds the features that a mapping, its settings or a template need, and quidditch-node lacks. */
import type { Steps } from "../../common/base/steps.js";
import type { ClusterState } from "../../common/model/model.js";
import { outlineOf, type Template, templateKey } from "../../common/model/template.js";
import {
  type MissingFeature,
  missingFeaturesOf,
} from "../../node/search/fields/missing-features.js";
import {
  emptyTemplate,
  type ParsedPart,
  parsedTemplate,
  withPart,
} from "../state/indices/apply-templates.js";
import { MasterError } from "../../common/base/errors.js";

export { type MissingFeature, missingFeaturesOf };

const partsCountMax = 100;

export function featureText(owner: string, { feature, failing }: MissingFeature): string {
  return `${owner} needs ${feature}, which quidditch-node lacks: ${failing} will fail`;
}

/**
 * Returns the templates that can apply before this one, and then itself: its components, or the
 * other legacy templates that define analyzers.
 */
export function partsOf(template: Template, templates: ClusterState["templates"]): Template[] {
  const { kind, name } = template;
  const others =
    kind === "legacy"
      ? [...templates.values()].filter(
          (one) => one.kind === kind && one.name !== name && one.body.includes("analysis"),
        )
      : outlineOf(template).composedOf.map((one) => templates.get(templateKey("component", one)));
  return [...others.filter((one) => one !== undefined).slice(0, partsCountMax), template];
}

/** Keeps only the definitions that another template can name. */
function namedAnalysisOf(part: ParsedPart): ParsedPart {
  const isNamed = ([key]: readonly [string, unknown]): boolean =>
    /^index\.analysis\.(?!analyzer\.default)/.test(key);
  return { ...part, mapping: {}, settings: new Map([...part.settings].filter(isNamed)) };
}

export function* featuresOfParts(parts: readonly Template[]): Steps<readonly MissingFeature[]> {
  let composed = emptyTemplate;
  try {
    for (const [at, template] of parts.entries()) {
      const part = yield* parsedTemplate(template);
      const isOther = template.kind === "legacy" && at < parts.length - 1;
      composed = yield* withPart(composed, isOther ? namedAnalysisOf(part) : part);
    }
  } catch (error) {
    // An earlier release can have stored a template that creates no index.
    if (error instanceof MasterError) return [];
    throw error;
  }
  return yield* missingFeaturesOf(composed.mapping, Object.fromEntries(composed.settings));
}
