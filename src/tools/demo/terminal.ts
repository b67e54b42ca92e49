/**
 * Prints the output of the demo: redraws one screen on a terminal, and appends lines to a file or
 * pipe.
 */
import { renderChanges, renderScreen, type ClusterView } from "./cluster-view.js";

export interface Output {
  readonly isTTY: boolean;
  readonly columns?: number;
  readonly rows?: number;
  write(text: string): unknown;
}

export interface Terminal {
  show(view: ClusterView, before: ClusterView | undefined): void;
  /** Adds a message line, which later calls of `show` do not replace. */
  say(line: string): void;
  /** Sets the lines at the bottom, below both the cluster state and the messages. */
  footer(lines: readonly string[]): void;
  close(): void;
}

export function createTerminal(output: Output): Terminal {
  return output.isTTY ? new Screen(output) : new Lines(output);
}

class Lines implements Terminal {
  readonly #output: Output;

  constructor(output: Output) {
    this.#output = output;
  }

  show(view: ClusterView, before: ClusterView | undefined): void {
    for (const line of renderChanges(before, view)) this.say(line);
  }

  say(line: string): void {
    this.#output.write(`${line}\n`);
  }

  footer(lines: readonly string[]): void {
    for (const line of lines) this.say(line);
  }

  close(): void {
    // Output to a file or pipe needs no cleanup.
  }
}

/** The screen shows as many recent messages as fit, within these two limits. */
const messageLinesMax = 8;
const messageLinesMin = 2;

class Screen implements Terminal {
  readonly #output: Output;
  #drawnLinesCount = 0;
  #view: readonly string[] = [];
  #messages: string[] = [];
  #footer: readonly string[] = [];

  constructor(output: Output) {
    this.#output = output;
  }

  show(view: ClusterView): void {
    this.#view = renderScreen(view);
    this.#draw();
  }

  say(line: string): void {
    this.#messages = [...this.#messages, line].slice(-messageLinesMax);
    this.#draw();
  }

  footer(lines: readonly string[]): void {
    this.#footer = lines;
    this.#draw();
  }

  close(): void {
    this.#drawnLinesCount = 0;
  }

  /** Moves the cursor to the start of the view, and draws it again. No line may wrap. */
  #draw(): void {
    const widthMax = this.#output.columns ?? Infinity;
    const lines = this.#linesThatFit().map((line) => line.slice(0, widthMax));
    const up = this.#drawnLinesCount === 0 ? "" : `\u001b[${this.#drawnLinesCount}A`;
    // Clears line by line, because some terminals keep the content of a cleared screen.
    this.#output.write(`${up}${lines.map((line) => `${line}\u001b[K\n`).join("")}\u001b[J`);
    this.#drawnLinesCount = lines.length;
  }

  /** Omits lines that do not fit: a line that has scrolled away cannot be replaced. */
  #linesThatFit(): string[] {
    // The cursor needs one line.
    const linesMax = (this.#output.rows ?? Infinity) - 1;
    const freeLinesCount = linesMax - this.#view.length - 1 - this.#footer.length;
    const messagesCount = Math.min(messageLinesMax, Math.max(messageLinesMin, freeLinesCount));
    return [...this.#view, "", ...this.#messages.slice(-messagesCount), ...this.#footer].slice(
      0,
      linesMax,
    );
  }
}
