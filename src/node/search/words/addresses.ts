/** Recognizes URLs and email addresses in one text, as OpenSearch does. */
import topLevelDomains from "tlds" with { type: "json" };
import { categories, category, lazy } from "./code-points.js";

const domains = lazy(() => new Set(topLevelDomains));
const domainLengthMax = 24;

/** No expression here can match a text in two ways, so none of them backtracks far. */
const syntax = lazy(() => {
  const run = (signs: string): string => String.raw`(?:[-\w.~${signs}]|%[\da-f]{2})*`;
  const label = String.raw`[a-z\d]+(?:-+[a-z\d]+)*`;
  const name = String.raw`${label}(?:\.${label})*`;
  const octet = String.raw`(?:25[0-5]|2[0-4]\d|[01]?\d?\d)`;
  const ipv6 = String.raw`\[(?=[\da-f]{0,4}:[\da-f]{0,4}:)[\da-f:.]{2,45}\]`;
  const host = `(?:${name}|${ipv6})`;
  const user = run("!$&'()*+,;=");
  const port = String.raw`(?::\d{1,5})?`;
  const server = `(?:${user}(?::${user})?@)?${host}${port}`;
  const parameters = run("!$&'()*+,;=:@/?");
  const fragment = `(?:#${parameters})?`;
  const rest = String.raw`(?:/${run(";:@&=/")})?(?:\?${parameters})?${fragment}`;
  const file = `/${run("?:@&=/")}`;
  const atom = "[\\w!#$%&'*+,./=?^`{|}~-]";
  const quoted = String.raw`"(?:[^"\\\0\t\n\r\x7f-\uffff]|\\[\0-\x7f]){0,64}"(?=[.@])`;
  const start = (source: string): RegExp => new RegExp(`^(?:${source})`, "i");
  return {
    url: start(
      `https?://${server}${rest}|ftp://${server}${file}(?:;type=[aid])?${fragment}|` +
        `file://${host}?${file}${fragment}`,
    ),
    name: start(name),
    ip: start(String.raw`${octet}(?:\.${octet}){3}|${ipv6}`),
    afterHost: start(port + rest),
    atoms: start(`${atom}*`),
    mailbox: start(String.raw`(?:${atom}|(?<=^|\.)${quoted})+`),
    literal: start(String.raw`\[(?:[^[\]\\\0\t\n\r \x80-\uffff]|\\[\0-\x7f])*\]`),
  };
});

function lengthOf(expression: RegExp, text: string): number {
  return expression.exec(text)?.[0].length ?? 0;
}

export class Addresses {
  readonly #text: string;
  readonly #lengthMax: number;
  /** Offsets before which no address of a kind begins. They keep the time linear. */
  #noHostUntil = 0;
  #noEmailUntil = 0;
  #nextAtSign = -1;

  constructor(text: string, lengthMax: number) {
    this.#text = text;
    this.#lengthMax = lengthMax;
  }

  /**
   * Returns the end of the word or address at `start`, or `start`. Calls must not go back.
   * @param plainEnd The result if the text had no addresses.
   */
  wordEnd(start: number, plainEnd: number): number {
    const code = this.#text.charCodeAt(start);
    if (code <= 0x20 || code >= 0x7f) return plainEnd;
    const window = this.#text.slice(start, start + this.#lengthMax);
    // A colon between letters does not end a word, so this scheme would join the address.
    if (/^mailto:/i.test(window)) {
      const rest = this.#emailLength(start + 7, window.slice(7));
      if (rest > 0 && start + 7 + rest >= plainEnd) return start + 6;
    }
    const url = Math.max(lengthOf(syntax().url, window), this.#bareUrlLength(start, window));
    return Math.max(plainEnd, start + Math.max(url, this.#emailLength(start, window)));
  }

  /** A URL without a scheme needs an IP address or a known top-level domain. */
  #bareUrlLength(start: number, window: string): number {
    const withRest = (hostLength: number): number => {
      if (hostLength === 0) return 0;
      const rest = lengthOf(syntax().afterHost, window.slice(hostLength));
      return rest > 0 || endsHost(window, hostLength) ? hostLength + rest : 0;
    };
    let length = withRest(lengthOf(syntax().ip, window));
    if (start < this.#noHostUntil) return length;
    const nameLength = lengthOf(syntax().name, window);
    for (const end of domainEnds(window, nameLength)) length = Math.max(length, withRest(end));
    if (length === 0) this.#noHostUntil = start + nameLength;
    return length;
  }

  #emailLength(start: number, window: string): number {
    if (this.#nextAtSign < start) {
      const at = this.#text.indexOf("@", start);
      this.#nextAtSign = at < 0 ? Infinity : at;
    }
    if (start < this.#noEmailUntil || this.#nextAtSign >= start + window.length) return 0;
    const at = lengthOf(syntax().mailbox, window);
    const host = at > 0 && window[at] === "@" ? window.slice(at + 1) : "";
    const length =
      domainEnds(host, lengthOf(syntax().name, host)).at(-1) ?? lengthOf(syntax().literal, host);
    if (length > 0) return at + 1 + length;
    this.#noEmailUntil = start + lengthOf(syntax().atoms, window);
    return 0;
  }
}

function endsHost(text: string, at: number): boolean {
  const code = text.codePointAt(at);
  if (code === undefined) return !text.endsWith(".");
  const kind = categories()[code];
  return kind !== category.letter && kind !== category.digit && !"-_".includes(text.charAt(at));
}

/** Lists where a top-level domain ends in the host name at the start of a text, in rising order. */
function domainEnds(text: string, nameLength: number): number[] {
  const ends: number[] = [];
  const name = text.slice(0, nameLength).toLowerCase();
  for (let dot = name.indexOf("."); dot >= 0; dot = name.indexOf(".", dot + 1)) {
    const last = Math.min(nameLength, dot + 1 + domainLengthMax);
    for (let end = dot + 2; end <= last && name[end - 1] !== "."; end++) {
      if (!domains().has(name.slice(dot + 1, end))) continue;
      ends.push(end);
      if (text[end] === ".") ends.push(end + 1);
    }
  }
  return ends;
}
