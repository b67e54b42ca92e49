/** Form for the access token of users without a certificate. */
import type { JSX } from "preact";
import { useId, useState } from "preact/hooks";

import { hasToken, keepToken, type Refusal } from "./access.js";
import { Command } from "./command.js";

export function SignIn(props: {
  readonly title: string;
  /** Label of the button. */
  readonly action: string;
  /** The command that creates a suitable token. */
  readonly command: string;
  readonly refusal: Refusal;
  readonly onToken: () => void;
}): JSX.Element {
  const [token, setToken] = useState("");
  const id = useId();
  return (
    <section aria-labelledby={`${id}-title`} class="sign-in">
      <h2 id={`${id}-title`}>{props.title}</h2>
      <p role={hasToken() ? "alert" : undefined}>{props.refusal.message}</p>
      <div class="fields">
        <label for={id}>Access token</label>
        <input
          id={id}
          type="password"
          autocomplete="off"
          value={token}
          onInput={(event) => {
            setToken(event.currentTarget.value.trim());
          }}
          onKeyDown={(event) => {
            if (event.key === "Enter" && token !== "") submit();
          }}
        />
        <button type="button" disabled={token === ""} onClick={submit}>
          {props.action}
        </button>
      </div>
      <p class="quiet">
        The token is kept only until you close this tab. To create a read-only token:
        <br />
        <Command line={props.command} />
      </p>
    </section>
  );

  function submit(): void {
    keepToken(token);
    props.onToken();
  }
}
