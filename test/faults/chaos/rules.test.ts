import { describe, expect, it } from "vitest";

import { delayArguments, droppedCount, firewall } from "./rules.js";

describe("the chaos test's firewall rules", () => {
  it("combine several network faults, each in the input or the output chain", () => {
    const text = firewall([
      { kind: "deaf", to: ["10.0.0.1", "10.0.0.2"] },
      { kind: "mute", for: ["10.0.0.3"] },
      { kind: "loss", from: ["10.0.0.4"], percent: 30 },
    ]);
    const [input, output] = text.split("chain output");
    expect(input).toContain("ip saddr { 10.0.0.1, 10.0.0.2 } counter drop");
    expect(input).toContain("ip saddr { 10.0.0.4 } numgen random mod 100 < 30 counter drop");
    expect(output).toContain("ip daddr { 10.0.0.3 } counter drop");
    expect(output).not.toContain("saddr");
  });

  it("are cleared if no network fault is active", () => {
    const text = firewall([]);
    expect(text).not.toContain("drop");
    expect(text.indexOf("delete table inet chaos")).toBeLessThan(
      text.indexOf("table inet chaos {"),
    );
  });

  it("count the packets that they block", () => {
    const listed = [
      "chain input {",
      "  ip saddr { 10.0.0.1, 10.0.0.2 } counter packets 12 bytes 800 drop",
      "  ip saddr 10.0.0.4 numgen random mod 100 < 30 counter packets 3 bytes 180 drop",
      "}",
    ];
    expect(droppedCount(listed.join("\n"))).toBe(15);
    expect(droppedCount("chain input {\n}")).toBe(0);
  });

  it("delay packets with netem, or with a rate limit (tbf) if netem is missing", () => {
    expect(delayArguments(100, true)).toEqual(["netem", "delay", "100ms", "50ms"]);
    const rates = [20, 100, 300].map((milliseconds) => {
      const [kind, , rate = ""] = delayArguments(milliseconds, false);
      expect(kind).toBe("tbf");
      return Number(/^(\d+)kbit$/.exec(rate)?.[1]);
    });
    expect(rates).toEqual([...rates].sort((a, b) => b - a));
    expect(new Set(rates).size).toBe(3);
  });
});
