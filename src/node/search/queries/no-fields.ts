/** An index without fields. A query on it has only the errors that do not depend on an index. */
import { type FieldQueries, none } from "./clause.js";

export const noFields: FieldQueries<never> = {
  match: () => none,
  terms: () => none,
  range: () => none,
  prefix: () => none,
  exists: () => none,
  format2: {
    areStringsLenient: false,
    named: () => none,
    defaultFields: () => [],
    fieldsMatching: () => [],
    kindOf: () => undefined,
    requireRegexpLength: () => undefined,
    pattern: () => none,
    fuzzy: () => none,
    normalizedBound: (_, text) => text,
    acrossFields: () => none,
  },
};
