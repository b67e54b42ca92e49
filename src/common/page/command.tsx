/** Texts for a terminal or a file, with a button that copies them. */
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";

/** A command of `quidditch-admin`. */
export function Command({ line }: { readonly line: string }): JSX.Element {
  return <Copyable text={`quidditch-admin ${line}`} />;
}

export function Copyable({ text }: { readonly text: string }): JSX.Element {
  const code = useRef<HTMLElement>(null);
  const [isCopied, setCopied] = useState(false);
  const copy = (): void => {
    if (code.current !== null) getSelection()?.selectAllChildren(code.current);
    // Browsers only allow access to the clipboard for pages over TLS or from this host.
    if (!isSecureContext) return;
    navigator.clipboard.writeText(text).then(
      () => {
        setCopied(true);
        setTimeout(setCopied, 1_500, false);
      },
      () => undefined,
    );
  };
  return (
    <span class="command">
      <code ref={code}>{text}</code>
      <button type="button" onClick={copy} aria-label={`Copy: ${text}`}>
        {isCopied ? "Copied" : "Copy"}
      </button>
    </span>
  );
}
