/** The parts of an index that determine how its documents are checked, indexed and searched. */
import { hash } from "node:crypto";
import type { JsonObject } from "../../../common/base/canonical-json.js";

export interface IndexRules {
  /** In OpenSearch's format. Each guessed field has `meta.guessed`. */
  readonly mapping: JsonObject;
  /** By full name. Only those for which {@link isRuleSetting} is true have an effect. */
  readonly settings: Readonly<Record<string, string>>;
  readonly format: number;
  /** An index that began in format 1 keeps the words of that format, and gets no new rejections. */
  readonly createdFormat: number;
  /** Set for a backing index of a data stream. */
  readonly timestampField?: string;
}

export const emptyRules: IndexRules = { mapping: {}, settings: {}, format: 2, createdFormat: 2 };

const querySettings = [
  "index.query.default_field",
  "index.query_string.lenient",
  "index.max_regex_length",
];

export function isRuleSetting(name: string): boolean {
  if (querySettings.includes(name)) return true;
  return /^index\.(analysis\.|mapping\.(coerce|ignore_malformed|total_fields\.limit)$)/.test(name);
}

/** Returns a short text that stands for a description of rules in a segment. */
export function digestOf(text: string): string {
  return hash("sha256", text, "base64").slice(0, 16);
}
