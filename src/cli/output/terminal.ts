/**
 * The terminal of quidditch-admin: results on stdout, progress and warnings on stderr, and yes/no
 * prompts.
 */
import { styleText } from "node:util";
import { createInterface } from "node:readline/promises";

export type Colour = "green" | "yellow" | "red";

export interface Terminal {
  out(line: string): void;
  err(line: string): void;
  /** Message that describes the effect of Ctrl-C at this moment. */
  interruptNote: string;
  readonly paint?: (colour: Colour, text: string) => string;
  /** Replaces the last progress text ("" clears it), if stderr is a terminal. */
  readonly showProgress?: (text: string) => void;
  /** Omitted if stdin is not a terminal, as in scripts. */
  readonly ask?: (question: string) => Promise<boolean>;
}

const elapsedIntervalMs = 1_000;
/** Moves the cursor to the start of the line, and clears the line. */
const clear = "\r\x1b[K";

interface Streams {
  readonly stdout: NodeJS.WriteStream;
  readonly stderr: NodeJS.WriteStream;
}

/** The real terminal, which shows the elapsed time while a command is busy. */
export class Screen implements Terminal {
  interruptNote = "nothing was changed";
  readonly ask?: (question: string) => Promise<boolean>;
  readonly #streams: Streams;
  readonly #startMs = performance.now();
  #timer: NodeJS.Timeout | undefined;
  #hasProgress = false;

  constructor(streams: Streams, ask?: (question: string) => Promise<boolean>) {
    this.#streams = streams;
    if (ask !== undefined) {
      this.ask = (question) => {
        this.stopTimer();
        return ask(question);
      };
    }
    if (streams.stderr.isTTY) {
      this.#timer = setInterval(() => {
        const seconds = Math.round((performance.now() - this.#startMs) / 1_000);
        this.showProgress(`${String(seconds)} s`);
      }, elapsedIntervalMs);
      this.#timer.unref();
    }
  }

  // Arrow functions, because commands destructure the terminal.
  readonly out = (line: string): void => {
    this.stopTimer();
    this.#streams.stdout.write(`${line}\n`);
  };

  readonly err = (line: string): void => {
    this.#clear();
    this.#streams.stderr.write(`${line}\n`);
  };

  readonly paint = (colour: Colour, text: string): string =>
    styleText(colour, text, { stream: this.#streams.stdout });

  readonly showProgress = (text: string): void => {
    const { stderr } = this.#streams;
    if (!stderr.isTTY) return;
    stderr.write(`${clear}${text.slice(0, (stderr.columns || 80) - 1)}`);
    this.#hasProgress = text !== "";
  };

  stopTimer(): void {
    clearInterval(this.#timer);
    this.#clear();
  }

  #clear(): void {
    if (this.#hasProgress) this.showProgress("");
  }
}

export async function askYesNo(
  question: string,
  {
    stdin,
    stderr,
  }: { readonly stdin: NodeJS.ReadableStream; readonly stderr: NodeJS.WritableStream },
): Promise<boolean> {
  const lines = createInterface({ input: stdin, output: stderr });
  // While readline waits for input, Ctrl-C sends no SIGINT to the process, so this code sends it.
  lines.once("SIGINT", () => process.kill(process.pid, "SIGINT"));
  // After Ctrl-D, `question` never resolves.
  const ended = new Promise<string>((resolve) => {
    lines.once("close", () => {
      resolve("");
    });
  });
  try {
    const answer = await Promise.race([lines.question(`${question} (yes/no) `), ended]);
    return answer.trim().toLowerCase() === "yes";
  } finally {
    lines.close();
  }
}
