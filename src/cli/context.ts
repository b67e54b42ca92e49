/** The context that every command receives, with helpers for output, timeouts and confirmation. */
import type { Clock } from "../common/base/clock.js";
import { FatalError, refusedExit } from "../common/base/errors.js";
import type { Connection } from "./connection/connection.js";
import { callTimeoutDefaultMs, pagesCountMax, progressIntervalMs } from "./limits.js";
import type { MasterClient } from "./connection/master-client.js";
import type { Terminal } from "./output/terminal.js";
import type { ChangeCall } from "./connection/call-failures.js";

export interface RunContext {
  readonly clock: Clock;
  readonly terminal: Terminal;
  readonly json: boolean;
  /** True with `--yes`. */
  readonly isConfirmed?: boolean;
  /** Monotonic time at which `--timeout` ends. Undefined without this flag. */
  readonly endMs: number | undefined;
}

export type Shell = "bash" | "zsh" | "fish";

export interface LocalContext extends RunContext {
  /** Returns the completion script for a shell, or the manual page. */
  readonly scriptOf: (name: Shell | "man") => Promise<string>;
}

export interface CommandContext extends RunContext {
  readonly connection: Connection;
  readonly client: MasterClient;
  /** User who runs the program, which masters record with changes. */
  readonly userName: string;
}

export function show(
  response: unknown,
  lines: () => readonly string[],
  { json, terminal }: Pick<RunContext, "json" | "terminal">,
): void {
  if (json) terminal.out(JSON.stringify(withoutOneofMarkers(response), undefined, 2));
  else for (const line of lines()) terminal.out(line);
}

/** Like {@link show}, for a value with camelCase names. */
export function showValue(
  value: unknown,
  lines: () => readonly string[],
  { json, terminal }: Pick<RunContext, "json" | "terminal">,
): void {
  for (const line of json ? [toJson(value)] : lines()) terminal.out(line);
}

/** With `--json`, the sentence goes to stderr, so that stdout stays valid JSON. */
export function say(sentence: string, { json, terminal }: RunContext): void {
  if (json) terminal.err(sentence);
  else terminal.out(sentence);
}

export function warn(
  warnings: readonly string[],
  { terminal }: Pick<RunContext, "terminal">,
): void {
  for (const warning of warnings) terminal.err(`warning: ${warning}`);
}

/** Timeout for the next call: the rest of `--timeout`, or the default without that flag. */
export function callBudgetMs({ endMs, clock }: Pick<RunContext, "endMs" | "clock">): number {
  return endMs === undefined ? callTimeoutDefaultMs : Math.max(1, endMs - clock.monotonicMs());
}

/** Timeout for one of the many calls of a command that can run for a long time. */
export function shortBudgetMs(context: Pick<RunContext, "endMs" | "clock">): number {
  return Math.min(callBudgetMs(context), callTimeoutDefaultMs);
}

export type Timed<C extends RunContext> = C & { readonly endMs: number };

/** Sets the deadline of a command that was started without `--timeout`. */
export function withDefaultTimeout<C extends RunContext>(context: C, timeoutMs: number): Timed<C> {
  return { ...context, endMs: context.endMs ?? context.clock.monotonicMs() + timeoutMs };
}

/**
 * Returns the options for a call that changes the cluster. Also sets the note that is printed on
 * Ctrl-C, which suggests running `checkCommand` to see whether the change took effect.
 */
export function changeCall(checkCommand: string, context: RunContext): ChangeCall {
  context.terminal.interruptNote = `the change may have been made; to check: quidditch-admin ${checkCommand}`;
  return { budgetMs: callBudgetMs(context), checkCommand };
}

/** Like `changeCall`, but Ctrl-C during a dry run does not warn of a possible change. */
export function changeOrDryRunCall(
  checkCommand: string,
  isDryRun: boolean,
  context: RunContext,
): ChangeCall {
  return isDryRun
    ? { budgetMs: callBudgetMs(context), checkCommand: undefined }
    : changeCall(checkCommand, context);
}

/**
 * Asks for confirmation of a change that cannot be undone. Scripts have no terminal, so they
 * continue without a question.
 *
 * @throws FatalError if the answer is not yes.
 */
export async function confirm(
  question: string,
  { terminal, isConfirmed }: Pick<RunContext, "terminal" | "isConfirmed">,
  declined = "nothing was changed",
): Promise<void> {
  if (isConfirmed === true || terminal.ask === undefined) return;
  if (!(await terminal.ask(question))) throw new FatalError(refusedExit, declined);
}

/** Like {@link confirm}, but returns a context whose deadline excludes the time at the prompt. */
export async function confirmed<C extends RunContext>(
  question: string,
  context: C,
  declined?: string,
): Promise<C> {
  const { clock, endMs } = context;
  const startMs = clock.monotonicMs();
  await confirm(question, context, declined);
  if (endMs === undefined) return context;
  return { ...context, endMs: endMs + clock.monotonicMs() - startMs };
}

/**
 * Prints progress: the first line of a step at once, and changed lines of the same step at most
 * every few seconds.
 */
export class ProgressLines {
  readonly #context: Pick<RunContext, "clock" | "terminal">;
  #step = "";
  #line = "";
  #printedMs = 0;

  constructor(context: Pick<RunContext, "clock" | "terminal">) {
    this.#context = context;
  }

  /** Prints `details` only with the first line of each `step`. */
  report(step: string, line: string, details: readonly string[] = []): void {
    const { clock, terminal } = this.#context;
    const nowMs = clock.monotonicMs();
    const isNew = step !== this.#step;
    const isDue = line !== this.#line && nowMs - this.#printedMs >= progressIntervalMs;
    if (!isNew && !isDue) return;
    this.#step = step;
    this.#line = line;
    this.#printedMs = nowMs;
    terminal.err(line);
    if (isNew) for (const one of details) terminal.err(one);
  }
}

/** Formats a value with camelCase names as JSON with snake_case names. Bytes become base64. */
export function toJson(value: unknown): string {
  return JSON.stringify(withSnakeCase(value), undefined, 2);
}

export function messageLine(message: unknown): string {
  return JSON.stringify(withoutOneofMarkers(message));
}

/** Removes the properties by which the protobuf library marks optional fields: `_size: "size"`. */
function withoutOneofMarkers(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutOneofMarkers);
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries(value).filter(([name, field]) => name !== `_${String(field)}`);
  return Object.fromEntries(fields.map(([name, field]) => [name, withoutOneofMarkers(field)]));
}

function withSnakeCase(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString("base64");
  if (Array.isArray(value)) return value.map(withSnakeCase);
  if (value instanceof Map) {
    const entries = [...(value as ReadonlyMap<string, unknown>)];
    return Object.fromEntries(entries.map(([key, one]) => [key, withSnakeCase(one)]));
  }
  if (typeof value !== "object" || value === null) return value;
  const fields = Object.entries(value).filter(([name]) => !name.startsWith("_"));
  return Object.fromEntries(fields.map(([name, one]) => [snakeCase(name), withSnakeCase(one)]));
}

function snakeCase(name: string): string {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/**
 * Returns the last page of a list, with the items of all pages in its field `list`.
 *
 * @param acceptsPart If true, an error after the first page ends the list and is put into `failed`.
 */
export async function readAllPages<List extends string, Page extends ListPage<List>>(
  list: List,
  pageSize: number,
  read: (request: { page_size: number; page_token: string }) => Promise<Page>,
  acceptsPart = false,
): Promise<Page & { readonly failed?: string }> {
  let page = await read({ page_size: pageSize, page_token: "" });
  const items = [...page[list]];
  try {
    for (let count = 1; page.next_page_token !== "" && count < pagesCountMax; count += 1) {
      page = await read({ page_size: pageSize, page_token: page.next_page_token });
      items.push(...page[list]);
    }
  } catch (thrown) {
    if (!acceptsPart) throw thrown;
    return { ...page, [list]: items, failed: String(thrown) };
  }
  return { ...page, [list]: items };
}

type ListPage<List extends string> = Record<List, unknown[]> & { next_page_token: string };
