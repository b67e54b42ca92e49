/** Explains a failed request, and says what to do. */
import type { ComponentChildren, JSX } from "preact";

import { hasToken, Refusal } from "../../../common/page/access.js";
import { Command, Copyable } from "../../../common/page/command.js";
import { SignIn } from "../../../common/page/sign-in.js";
import { capitalized } from "../../../common/base/text.js";
import { Gap } from "../api.js";
import { readable } from "../model/text.js";
import { useView } from "../use-view.js";

interface Props {
  readonly failure: Error;
  /** Names the part that the page lacks because of the failure. */
  readonly effect?: string;
  readonly advice?: string;
  /** By default, the whole page loads again. */
  readonly onRetry?: () => void;
}

const narrower = "Choose a shorter time, or add a filter.";
const status = (
  <>
    To see which node or copy is missing, run <Command line="status" />
  </>
);

export function Problem({ failure, effect, advice, onRetry }: Props): JSX.Element {
  const { reload } = useView();
  const retry = onRetry ?? reload;
  if (failure instanceof Refusal && [401, 403].includes(failure.status))
    return <Denial refusal={failure} onToken={retry} />;
  const [cause, remedy] = explanationOf(failure);
  return (
    <div class="notice failed" role="alert">
      <p>
        {effect !== undefined && <b>{effect} </b>}
        {capitalized(readable(cause))}.
      </p>
      <p>
        {advice} {remedy}{" "}
        <button type="button" onClick={retry}>
          Try again
        </button>
      </p>
    </div>
  );
}

function Denial({
  refusal,
  onToken,
}: {
  readonly refusal: Refusal;
  readonly onToken: () => void;
}): JSX.Element {
  if (refusal.message.includes("http_cors_origins")) {
    return (
      <div class="notice failed" role="alert">
        <p>
          <b>The node accepts no search from this address.</b> Add this line to node.yml on each
          node behind the proxy, and restart them:
        </p>
        <Copyable text={`http_cors_origins: ["${location.origin}"]`} />
      </div>
    );
  }
  if (refusal.status === 403 && /blocked by/.test(refusal.message))
    return (
      <p class="notice failed" role="alert">
        {capitalized(refusal.message)}. Remove that block, or choose another index.
      </p>
    );
  const title = hasToken() ? "This search needs another token" : "This node requires a login";
  return (
    <div class="notice">
      <SignIn
        title={title}
        action="Sign in"
        command="token create NAME --role reader --index INDEX"
        refusal={refusal}
        onToken={onToken}
      />
    </div>
  );
}

function explanationOf(failure: Error): readonly [cause: string, remedy: ComponentChildren] {
  const { message } = failure;
  if (failure instanceof Gap) return [message, failure.isTimeout ? narrower : status];
  if (failure.name === "TimeoutError") return ["the node has not responded in time", narrower];
  if (!(failure instanceof Refusal))
    return [
      `the node at ${location.host} does not respond`,
      "Open the same address on another data node.",
    ];
  if (failure.status === 404) return [message, "Choose another name above."];
  if (failure.status === 429) return [message, `The node is busy. Wait a moment. ${narrower}`];
  if (failure.status === 504) return [message, narrower];
  return [message, failure.status >= 500 ? status : "Change the search."];
}
