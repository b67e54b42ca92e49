/** Reads a body that ends with a line feed, one line at a time. */
import { withoutMarks } from "./bodies.js";

const lineFeed = 0x0a;
const carriageReturn = 0x0d;

export class Lines {
  /** That of the last line, from 1 on. */
  number = 0;
  readonly #body: Buffer;
  #start = 0;

  constructor(body: Buffer) {
    this.#body = body;
  }

  get hasMore(): boolean {
    return this.#start < this.#body.length;
  }

  /** Returns the line without its end. It shares the memory of the body. */
  next(): Buffer {
    const [body, start] = [this.#body, this.#start];
    const end = body.indexOf(lineFeed, start);
    const isWindows = end > start && body[end - 1] === carriageReturn;
    this.#start = end + 1;
    this.number++;
    return withoutMarks(body.subarray(start, isWindows ? end - 1 : end));
  }

  /** Passes the next line if it equals this one. */
  skip(line: Buffer): boolean {
    const body = this.#body;
    let end = this.#start;
    for (let at = 0; at < line.length; at++) if (body[end++] !== line[at]) return false;
    if (body[end] === carriageReturn) end++;
    if (body[end] !== lineFeed) return false;
    this.#start = end + 1;
    this.number++;
    return true;
  }
}
