/** Validates many sources and indexes them in a draft, for which it parses each one once. */
import { isUtf8 } from "node:buffer";
import type { NewField, Prepared } from "../../library/engine.js";
import { bufferOf } from "../../search/blocks/bytes.js";
import { encodeDraft } from "../../search/blocks/drafts.js";
import { FieldsBuilder } from "../../search/blocks/fields-builder.js";
import { valueCheckOf } from "../../search/fields/inspection.js";
import type { BlockSizes } from "../../search/limits.js";
import type { PackedBytes } from "./packed-documents.js";
import type { ParsedRules } from "./parsed-rules.js";
import { preparerFor } from "./prepare.js";

export type Finding = Extract<Prepared, { kind: "invalid" }> | readonly NewField[];

export interface Drafted {
  /** By the position of a source: why it is invalid, or its new fields. */
  readonly findings: ReadonlyMap<number, Finding>;
  /** For the valid sources. */
  readonly draft: Uint8Array | undefined;
}

/** The rules must have format 2. */
export function draftSources(
  { ends, bytes }: PackedBytes,
  parsed: ParsedRules,
  sizes: BlockSizes,
): Drafted {
  const [{ mapping }, all, cost] = [parsed, bufferOf(bytes), { bytes: 0 }];
  const fields = new FieldsBuilder(mapping, cost, sizes, (path) => valueCheckOf(mapping, path));
  const hasSpace = (): boolean => cost.bytes <= sizes.draftCostBytesMax;
  const findings = new Map<number, Finding>();
  let [slot, text] = [0, ""];
  const prepare = preparerFor(parsed, (source, isUsual) => {
    if (hasSpace()) fields.add(slot, source, isUsual ? text : undefined);
  });
  for (let at = 0, start = 0; at < ends.length; start = ends[at++] ?? 0) {
    const end = ends[at] ?? 0;
    text = all.toString("utf8", start, end);
    const isText = !text.includes("\ufffd") || isUtf8(all.subarray(start, end));
    if (!(isText && hasSpace() && fields.addSimilar(slot, text))) {
      const result = prepare({ id: "", source: all.subarray(start, end), mergeInto: undefined });
      if (result.kind === "invalid") {
        findings.set(at, result);
        continue;
      }
      if (result.kind === "body" && result.newFields !== undefined)
        findings.set(at, result.newFields);
    }
    slot++;
  }
  const isUseful = hasSpace() && slot >= sizes.draftDocumentsMin;
  return {
    findings,
    draft: isUseful ? encodeDraft(fields.collected(), slot, cost.bytes) : undefined,
  };
}
