/** Removes the markup from one HTML text, in linear time. Invalid markup stays as text. */
import { categories, category, lowerCase } from "./code-points.js";
import type { FilteredText } from "./components.js";
import { EditedText } from "./edited-text.js";
import { entityAt } from "./html-entities.js";

/** These tags do not separate words. Each other tag becomes a line break. */
const inlineTags: ReadonlySet<string> = new Set(
  `a abbr acronym b basefont bdo big cite code dfn em font i img input kbd label q s samp select
  small span strike strong sub sup textarea tt u var`.split(/\s+/),
);

export class HtmlStripper {
  readonly #html: string;
  readonly #keptTags: ReadonlySet<string>;
  readonly #edited: EditedText;
  /** The result of the last search for `>`. */
  #nextClose = -1;
  /** Before this offset, quotes have led to no end of a tag. They are not followed again. */
  #quotesFailUntil = 0;

  /** @param keptTags Names in lower case. */
  constructor(html: string, keptTags: ReadonlySet<string>) {
    this.#html = html;
    this.#keptTags = keptTags;
    this.#edited = new EditedText(html);
  }

  strip(): FilteredText {
    const html = this.#html;
    for (let at = 0; at < html.length;) {
      if (html[at] === "<") at = this.#markup(at) ?? at + 1;
      else if (html[at] === "&") {
        const entity = entityAt(html, at);
        at = entity === undefined ? at + 1 : this.#replace(at, entity.end, entity.text);
      } else at++;
    }
    return this.#edited.result();
  }

  /** Returns the end of the markup, like the methods that it calls. */
  #markup(start: number): number | undefined {
    const html = this.#html;
    if (html.startsWith("<!--", start)) return this.#replace(start, this.#after("-->", start + 4));
    if (html.startsWith("<![CDATA[", start)) {
      const close = html.indexOf("]]>", this.#replace(start, start + 9));
      return close < 0 ? html.length : this.#replace(close, close + 3);
    }
    const sign = html[start + 1];
    if (sign !== "!" && sign !== "?") return this.#tag(start);
    if (this.#nextClose < start) this.#nextClose = this.#indexOf(">", start);
    const close = this.#nextClose;
    const isInstruction = close > start + 2 && "/?".includes(html.charAt(close - 1));
    if (close === html.length) return sign === "!" ? close : undefined;
    if (sign === "?" && !isInstruction) return undefined;
    return this.#replace(start, close + 1);
  }

  #tag(start: number): number | undefined {
    const html = this.#html;
    const isEndTag = html[start + 1] === "/";
    const nameStart = this.#afterSpaces(start + (isEndTag ? 2 : 1));
    const nameEnd = this.#afterName(nameStart);
    if (nameEnd === nameStart) return undefined;
    if (nameEnd === html.length) return this.#replace(start, nameEnd);
    const end = isEndTag ? this.#endTagEnd(nameEnd) : this.#startTagEnd(nameEnd);
    if (end === undefined) return undefined;
    const name = lowerCase(html.slice(nameStart, nameEnd));
    if (!isEndTag && (name === "script" || name === "style")) return this.#code(name, start, end);
    if (this.#keptTags.has(name)) return end;
    return this.#replace(start, end, inlineTags.has(name) ? "" : "\n");
  }

  #endTagEnd(nameEnd: number): number | undefined {
    const at = this.#afterSpaces(nameEnd);
    return this.#html[at] === ">" ? at + 1 : undefined;
  }

  #startTagEnd(nameEnd: number): number | undefined {
    const html = this.#html;
    if (html.startsWith("/>", nameEnd)) return nameEnd + 2;
    if (!/[=>]/.test(html.charAt(nameEnd)) && this.#afterSpaces(nameEnd) === nameEnd)
      return undefined;
    if (nameEnd >= this.#quotesFailUntil) {
      const at = this.#nextBracket(nameEnd, true);
      if (html[at] === ">") return at + 1;
      this.#quotesFailUntil = at;
    }
    const at = this.#nextBracket(nameEnd, false);
    return html[at] === ">" ? at + 1 : undefined;
  }

  #nextBracket(from: number, skipsValues: boolean): number {
    const html = this.#html;
    let at = from;
    while (at < html.length && html[at] !== "<" && html[at] !== ">") {
      if (html[at++] !== "=" || !skipsValues) continue;
      at = this.#afterSpaces(at);
      const quote = html.charAt(at);
      if (quote === '"' || quote === "'") at = this.#after(quote, at + 1);
    }
    return at;
  }

  /** Removes a script or a style with its content. A comment in it can contain its end tag. */
  #code(name: string, start: number, contentStart: number): number {
    const html = this.#html;
    const isKept = this.#keptTags.has(name);
    for (let at = this.#indexOf("<", contentStart); at < html.length;) {
      const end = this.#endTagAt(at, name);
      if (end !== undefined) {
        if (!isKept) return this.#replace(start, end, "\n");
        this.#replace(contentStart, at);
        return end;
      }
      at = this.#indexOf("<", html.startsWith("<!--", at) ? this.#after("-->", at + 4) : at + 1);
    }
    return this.#replace(isKept ? contentStart : start, html.length);
  }

  #endTagAt(start: number, name: string): number | undefined {
    if (this.#html[start + 1] !== "/") return undefined;
    const at = this.#afterSpaces(start + 2);
    const isNamed = lowerCase(this.#html.slice(at, at + name.length)) === name;
    return isNamed ? this.#endTagEnd(at + name.length) : undefined;
  }

  #afterName(start: number): number {
    const table = categories();
    let at = start;
    for (; at < this.#html.length; at++) {
      const kind = table[this.#html.charCodeAt(at)];
      const isOther = (at === start ? ":_" : ":_.-").includes(this.#html.charAt(at));
      if (kind !== category.letter && !isOther && (kind !== category.digit || at === start)) break;
    }
    return at;
  }

  #afterSpaces(start: number): number {
    const table = categories();
    let at = start;
    while (table[this.#html.charCodeAt(at)] === category.whitespace) at++;
    return at;
  }

  /** Returns the length of the text if the sign is missing. */
  #indexOf(sign: string, from: number): number {
    const at = this.#html.indexOf(sign, from);
    return at < 0 ? this.#html.length : at;
  }

  #after(sign: string, from: number): number {
    return Math.min(this.#html.length, this.#indexOf(sign, from) + sign.length);
  }

  #replace(start: number, end: number, replacement = ""): number {
    this.#edited.replace(start, end, replacement);
    return end;
  }
}
