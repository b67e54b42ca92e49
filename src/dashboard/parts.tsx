/** Components and number formats that several sections of the dashboard use. */
import type { ComponentChildren, JSX } from "preact";
import { useId, useRef, useState } from "preact/hooks";

import type { Health, Page } from "../api/dashboard/responses.js";
import type { Live } from "./live.js";
import { durationText } from "../base/text.js";

const marks: Readonly<Record<Health, string>> = { green: "✓", yellow: "▲", red: "✕", unknown: "?" };

export function Status(props: { readonly health: Health; readonly text?: string }): JSX.Element {
  const { health, text = health } = props;
  return (
    <span class={`status ${health}`}>
      <span aria-hidden="true">{marks[health]}</span> {text}
    </span>
  );
}

/** A command of `quidditch-admin`, with a button that copies it. */
export function Command({ line }: { readonly line: string }): JSX.Element {
  const code = useRef<HTMLElement>(null);
  const [isCopied, setCopied] = useState(false);
  const whole = `quidditch-admin ${line}`;
  const copy = (): void => {
    if (code.current !== null) getSelection()?.selectAllChildren(code.current);
    // Browsers only allow access to the clipboard for pages over TLS or from this host.
    if (!isSecureContext) return;
    navigator.clipboard.writeText(whole).then(
      () => {
        setCopied(true);
        setTimeout(setCopied, 1_500, false);
      },
      () => undefined,
    );
  };
  return (
    <span class="command">
      <code ref={code}>{whole}</code>
      <button type="button" onClick={copy} aria-label={`Copy: ${whole}`}>
        {isCopied ? "Copied" : "Copy"}
      </button>
    </span>
  );
}

export function Section(props: {
  readonly id: string;
  readonly title: string;
  readonly command: string;
  readonly live?: Live<unknown>;
  readonly children: ComponentChildren;
}): JSX.Element {
  const { id, title, command, live, children } = props;
  return (
    <section id={id} aria-labelledby={`${id}-title`}>
      <header>
        <h2 id={`${id}-title`}>{title}</h2>
        <Command line={command} />
      </header>
      {live?.failure !== undefined && (
        <p class="stale">
          {live.value === undefined ? "Cannot load the data" : "Data may be outdated"}:{" "}
          {live.failure.message}
        </p>
      )}
      {children}
    </section>
  );
}

/**
 * A table that scrolls horizontally if the window is too narrow. A heading that starts with `#`
 * marks a numeric column.
 */
export function Table(props: {
  readonly caption: string;
  readonly heads: readonly string[];
  readonly children: ComponentChildren;
}): JSX.Element {
  const { caption, heads, children } = props;
  return (
    <div class="scroll" role="region" aria-label={caption} tabIndex={0}>
      <table>
        <caption class="unseen">{caption}</caption>
        <thead>
          <tr>
            {heads.map((head) => (
              <th key={head} scope="col" class={/^#/.test(head) ? "number" : ""}>
                {head.replace("#", "")}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

export function Find(props: {
  readonly label: string;
  readonly value: string;
  readonly onFind: (text: string) => void;
}): JSX.Element {
  const id = useId();
  return (
    <span class="field">
      <label for={id}>{props.label}</label>
      <input
        id={id}
        type="search"
        value={props.value}
        maxLength={200}
        autocomplete="off"
        spellcheck={false}
        onInput={(event) => {
          props.onFind(event.currentTarget.value);
        }}
      />
    </span>
  );
}

export function isLong(page: Page<unknown> | undefined): boolean {
  return page !== undefined && (page.count > page.size || page.from > 0);
}

/** Buttons to page through a list, shown only if it has several pages. */
export function Pager(props: {
  readonly of: string;
  readonly page: Page<unknown>;
  readonly onTurn: (from: number) => void;
}): JSX.Element | null {
  const { of, page, onTurn } = props;
  const { from, size, count, rows } = page;
  if (!isLong(page)) return null;
  return (
    <nav class="pager" aria-label={`Pages of ${of}`}>
      <button
        type="button"
        disabled={from === 0}
        aria-label={`Previous page of ${of}`}
        onClick={() => {
          onTurn(Math.max(0, from - size));
        }}
      >
        ← Back
      </button>
      <span>
        {number(rows.length === 0 ? 0 : from + 1)}–{number(from + rows.length)} of {number(count)}
      </span>
      <button
        type="button"
        disabled={from + size >= count}
        aria-label={`Next page of ${of}`}
        onClick={() => {
          onTurn(from + size);
        }}
      >
        More →
      </button>
    </nav>
  );
}

export function Meter(props: {
  readonly share: number;
  readonly label: string;
  readonly level?: Health;
}): JSX.Element {
  const { share, label, level = "unknown" } = props;
  return (
    <span class="meter">
      <svg class={level} viewBox="0 0 100 8" preserveAspectRatio="none" aria-hidden="true">
        <rect class="track" width="100" height="8" />
        <rect width={100 * Math.min(1, Math.max(0, share))} height="8" />
      </svg>
      <span class="unseen">{label}: </span>
      {percent(share)}
    </span>
  );
}

export function When(props: { readonly atMs: number; readonly nowMs: number }): JSX.Element {
  const { atMs, nowMs } = props;
  return (
    <time dateTime={new Date(atMs).toISOString()} title={`${durationText(nowMs - atMs)} ago`}>
      {clockTime(atMs, nowMs)}
    </time>
  );
}

export function number(value: number): string {
  return value.toLocaleString("en-US", { maximumFractionDigits: value < 10 ? 1 : 0 });
}

export function counted(count: number, one: string, many: string = `${one}s`): string {
  return `${count.toLocaleString("en-US")} ${count === 1 ? one : many}`;
}

const byteUnits = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

export function bytes(value: number | null): string {
  if (value === null) return "–";
  const step = Math.min(byteUnits.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  return `${number(value / 1024 ** step)} ${byteUnits[step] ?? ""}`;
}

/** Formats a share from 0 to 1 as a percentage, such as `42 %`. */
export function percent(share: number): string {
  return `${String(Math.floor(100 * Math.min(1, Math.max(0, share))))} %`;
}

/** Formats the local time of day, with the date if that is not today. */
function clockTime(atMs: number, nowMs: number): string {
  const at = new Date(atMs);
  const time = at.toLocaleTimeString("en-GB");
  const isToday = at.toDateString() === new Date(nowMs).toDateString();
  return isToday ? time : `${at.toLocaleDateString("en-CA")} ${time}`;
}
