/** Lines reach a descriptor whole or are reported as lost, whatever it does. */
import { describe, expect, it } from "vitest";
import { LineWriter } from "../../../../src/common/host/line-writer.js";

type Answer = number | "ENOSPC" | "EAGAIN" | "EPIPE";

/**
 * A descriptor that accepts the given byte counts or fails, write by write, and then accepts
 * everything.
 */
function scripted(answers: Answer[]): { writer: LineWriter; text: () => string; pauses: number[] } {
  let text = "";
  const pauses: number[] = [];
  const writer = new LineWriter({
    write: (bytes) => {
      const answer = answers.shift() ?? bytes.length;
      if (typeof answer === "string") throw Object.assign(new Error(answer), { code: answer });
      text += Buffer.from(bytes.subarray(0, answer)).toString();
      return answer;
    },
    pause: () => pauses.push(1),
  });
  return { writer, text: () => text, pauses };
}

describe("a line writer", () => {
  it("continues with the rest of a partly written line", () => {
    const { writer, text } = scripted([2, 1]);
    expect(writer.write("äbcd\n")).toBe(true);
    expect(text()).toBe("äbcd\n");
  });

  it("pauses and retries on EAGAIN", () => {
    const { writer, text, pauses } = scripted(["EAGAIN", 3, "EAGAIN"]);
    expect(writer.write("abcd\n")).toBe(true);
    expect([text(), pauses.length]).toEqual(["abcd\n", 2]);
  });

  it.each(["ENOSPC", "EPIPE"] as const)("drops a line on %s, and writes the next line", (code) => {
    const { writer, text } = scripted([code]);
    expect([writer.write("lost\n"), writer.write("next\n")]).toEqual([false, true]);
    expect(text()).toBe("next\n");
  });

  it("ends a partly written line with a newline before it writes the next line", () => {
    const { writer, text } = scripted([3, "ENOSPC", "ENOSPC"]);
    expect([1, 2, 3].map((n) => writer.write(`line${String(n)}\n`))).toEqual([false, false, true]);
    expect(text()).toBe("lin\nline3\n");
  });
});
