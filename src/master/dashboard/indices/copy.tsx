/** The copies of a shard, as links. */
import type { JSX } from "preact";

import type { CopyCell } from "../../api/dashboard/responses.js";
import { linkTo } from "../address.js";

interface ShardProps {
  readonly indexName: string;
  readonly shard: number | string;
}

/** All copies of one shard, the primary first. */
export function Copies(props: ShardProps & { readonly copies: readonly CopyCell[] }): JSX.Element {
  const { copies, indexName, shard } = props;
  const rankOf = ({ role }: CopyCell): number => (role === "primary" ? 0 : 1);
  return (
    <>
      {copies
        .toSorted((a, b) => rankOf(a) - rankOf(b))
        .map((copy, position) => (
          <Copy key={position} copy={copy} indexName={indexName} shard={shard} />
        ))}
    </>
  );
}

/** An unassigned copy leads to its explanation, and any other one to its node. */
export function Copy(props: ShardProps & { readonly copy: CopyCell }): JSX.Element {
  const { copy, indexName, shard } = props;
  const { role, state, nodeId } = copy;
  const href =
    state === "unassigned" ? linkTo("indices", indexName, shard) : linkTo("nodes", nodeId);
  return (
    <a class={`copy ${role} ${state}`} href={href}>
      {textOf(copy)}
    </a>
  );
}

function textOf({ role, state, nodeId, otherNodeId }: CopyCell): string {
  switch (state) {
    case "started":
      return `${role} on ${nodeId}`;
    case "moving":
      return `→ ${role} on ${nodeId}, moving to ${otherNodeId}`;
    case "recovering":
      return otherNodeId === "" ? `↓ ${role} recovering on ${nodeId}` : `↓ arriving on ${nodeId}`;
    case "unassigned":
      return `✕ ${role} unassigned: why?`;
  }
}
