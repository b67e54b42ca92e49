/** Formats the coming steps of indices. */
import { durationText } from "../../common/base/text.js";
import type { IndexLifecycleInfo__Output } from "../../common/generated/quidditch/master/IndexLifecycleInfo.js";
import type { LifecycleStepInfo__Output } from "../../common/generated/quidditch/master/LifecycleStepInfo.js";
import { orDash, renderTable, timeText } from "../output/table.js";
import type { Plan } from "./managed-indices.js";

type Index = IndexLifecycleInfo__Output;
type Step = LifecycleStepInfo__Output;

export function planLines({ indices, new_index: newIndex, now_ms: nowMs }: Plan): string[] {
  const blocks = indices.map((index) => indexLines(index, nowMs));
  if (newIndex !== null && newIndex.timeline.length > 0) {
    blocks.push(["an index that starts now:", ...stepLines(newIndex, nowMs)]);
  }
  return blocks.flatMap((lines) => ["", ...lines]).slice(1);
}

function indexLines(index: Index, nowMs: number): string[] {
  const { index_name: name, policy, state, status, message, remedy } = index;
  if (status === "unmanaged") return [`${name}: ${message || "no policy"}`];
  return [
    `${name}: policy ${policy}, state ${state}, ${status}`,
    ...[message, remedy].filter(Boolean).map((text) => `  ${text}`),
    ...stepLines(index, nowMs),
  ];
}

function stepLines({ timeline, final_wait: finalWait }: Index, nowMs: number): string[] {
  const rows = timeline
    .filter((step) => step.action !== "transition" || step.condition + step.earlier_if !== "")
    .map((step) => [...timeCells(step, nowMs), stepText(step)]);
  const [, ...lines] = renderTable(["", "", ""], rows);
  if (lines.length > 0 && finalWait !== "") lines.push(`then: ${finalWait}`);
  return lines.map((line) => `  ${line}`);
}

function timeCells(step: Step, nowMs: number): [date: string, distance: string] {
  const { at_ms: atMs, after_ms: afterMs = 0 } = step;
  if (atMs !== undefined) {
    return [timeText(atMs), atMs > nowMs ? `in ${durationText(atMs - nowMs)}` : "now"];
  }
  if (step.condition !== "")
    return ["date unknown", afterMs === 0 ? "" : `+ ${durationText(afterMs)}`];
  return ["from then", afterMs === 0 ? "at once" : `in ${durationText(afterMs)}`];
}

function stepText({ description, condition, earlier_if: earlierIf, problem }: Step): string {
  const notes = [
    condition,
    earlierIf && `earlier at ${earlierIf}`,
    problem && `not possible now: ${problem}`,
  ];
  return [description, ...notes.filter(Boolean)].join("; ");
}

export function nextStepText({ status, message, timeline }: Index): string {
  if (status === "blocked" || status === "paused") return `${status}: ${message}`;
  const actions = timeline.filter(({ action }) => action !== "transition");
  const atMs = actions[0]?.at_ms;
  if (atMs === undefined) return orDash(message);
  // A snapshot must not hide the deletion that follows it.
  const texts = actions.filter((step) => step.at_ms === atMs).map(stepText);
  return `${timeText(atMs)} ${texts.join(", ")}`;
}
