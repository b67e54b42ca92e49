/** Streams the lines of a text file in UTF-8 or UTF-16, which can be compressed with gzip. */
import { createReadStream } from "node:fs";
import { pipeline } from "node:stream";
import { buffer } from "node:stream/consumers";
import { TextDecoder } from "node:util";
import { createGunzip } from "node:zlib";

import { exitCode, FatalError } from "../../common/base/errors.js";
import { encodingOf } from "../../common/config/encoding.js";
import { lineLengthMax } from "./limits.js";
import { fileError } from "./progress.js";

export interface Line {
  readonly path: string;
  readonly number: number;
  readonly text: string;
}

export function lineError({ path, number }: Omit<Line, "text">, problem: string): FatalError {
  return new FatalError(exitCode.dataRefused, `${path}, line ${number}: ${problem}`);
}

/** Omits empty lines and comments. Unlike readline, it does not end a line at U+2028. */
export async function* linesOf(path: string): AsyncGenerator<Line, undefined> {
  let number = 1;
  let start = "";
  let endsWithReturn = false;
  try {
    for await (const chunk of textOf(path)) {
      const isSplitBreak = endsWithReturn && chunk.startsWith("\n");
      const parts = chunk.slice(isSplitBreak ? 1 : 0).split(/\r\n?|\n/);
      endsWithReturn = chunk.endsWith("\r");
      const rest = parts.pop() ?? "";
      for (const part of parts) {
        const text = (start + part).trim();
        if (!/^(#|\/\/|\p{Cc}*$)/u.test(text)) yield { path, number, text };
        start = "";
        number++;
      }
      start += rest;
      if (start.length > lineLengthMax) {
        throw lineError({ path, number }, `the line has more than ${lineLengthMax} characters`);
      }
    }
  } catch (thrown) {
    throw readError(thrown, { path, number });
  }
}

function readError(thrown: unknown, line: Omit<Line, "text">): unknown {
  const { code = "" } = thrown as NodeJS.ErrnoException;
  if (code.startsWith("Z_")) {
    return lineError(line, "the compressed file is truncated or damaged; copy it again");
  }
  if (code !== "ERR_ENCODING_INVALID_ENCODED_DATA") return fileError(thrown, `read ${line.path}`);
  const problem = "this line or a later one is truncated, or is not UTF-8; save the file as UTF-8";
  return lineError(line, problem);
}

/** Ends with a line break. */
async function* textOf(path: string): AsyncGenerator<string> {
  const isCompressed =
    (await buffer(createReadStream(path, { end: 1 }))).toString("hex") === "1f8b";
  const file = createReadStream(path);
  const bytes = isCompressed ? pipeline(file, createGunzip(), () => undefined) : file;
  let decoder: TextDecoder | undefined;
  for await (const chunk of bytes as AsyncIterable<Buffer>) {
    decoder ??= new TextDecoder(encodingOf(chunk), { fatal: true });
    yield decoder.decode(chunk, { stream: true });
  }
  yield `${decoder?.decode() ?? ""}\n`;
}
