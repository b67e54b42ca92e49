/** Small components that most pages of the dashboard use. */
import type { ComponentChildren, JSX } from "preact";

import type { Health } from "../../api/dashboard/responses.js";
import { durationText } from "../../../common/base/text.js";
import { linkTo, withQuery } from "../address.js";
import { percent, timeText } from "../format.js";
import { Command } from "../../../common/page/command.js";

const marks: Readonly<Record<Health, string>> = { green: "✓", yellow: "▲", red: "✕", unknown: "?" };

export function Status(props: { readonly health: Health; readonly text: string }): JSX.Element {
  const { health, text } = props;
  return (
    <span class={`status ${health}`}>
      <span aria-hidden="true">{marks[health]}</span> {text}
    </span>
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
  const distance = durationText(Math.abs(nowMs - atMs));
  return (
    <time
      dateTime={new Date(atMs).toISOString()}
      title={atMs > nowMs ? `in ${distance}` : `${distance} ago`}
    >
      {timeText(atMs)}
    </time>
  );
}

export function NodeLink({ nodeId }: { readonly nodeId: string }): JSX.Element {
  return <a href={linkTo("nodes", nodeId)}>{nodeId}</a>;
}

export function IndexLink({ name }: { readonly name: string }): JSX.Element {
  return <a href={linkTo("indices", name)}>{name}</a>;
}

export function ShardLink(props: {
  readonly indexName: string;
  readonly shard: number;
}): JSX.Element {
  const { indexName, shard } = props;
  return (
    <a href={linkTo("indices", indexName, shard)}>
      {indexName}/{shard}
    </a>
  );
}

/** Named values side by side. */
export function Facts(props: {
  readonly facts: readonly (readonly [name: string, value: ComponentChildren])[];
}): JSX.Element {
  return (
    <dl class="facts">
      {props.facts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** Commands, each with its purpose. */
export function Actions(props: {
  readonly actions: readonly (readonly [purpose: string, line: string])[];
}): JSX.Element {
  return (
    <dl class="actions">
      {props.actions.map(([purpose, line]) => (
        <div key={line}>
          <dt>{purpose}</dt>
          <dd>
            <Command line={line} />
          </dd>
        </div>
      ))}
    </dl>
  );
}

/** Links to the search page of a data node, if the cluster has one. */
export function SearchLink(props: {
  readonly page: string;
  readonly name: string;
}): JSX.Element | false {
  const { page, name } = props;
  return (
    page !== "" && (
      <a href={withQuery(`${page}#`, { index: name })} aria-label={`Search ${name}`}>
        Search
      </a>
    )
  );
}
