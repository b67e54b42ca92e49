import { describe, expect, it } from "vitest";

import { checkLinearizable } from "./checker.js";
import { neverReturned } from "./model.js";
import { keyValueModel } from "./models/key-value.js";
import { registerModel } from "./models/register.js";
import { parseJepsenLog, parseKeyValueLog, publishedVerdict } from "./public-histories.js";

const jepsen = (process: number, type: string, call: string): string =>
  `INFO  jepsen.util - ${String(process)}\t:${type}\t:${call}`;

describe("a Jepsen log", () => {
  it("is parsed into operations, using line numbers as timestamps", () => {
    const text = [
      jepsen(0, "invoke", "write\t4"),
      jepsen(1, "invoke", "cas\t[4 2]"),
      jepsen(2, "invoke", "read\tnil"),
      jepsen(0, "ok", "write\t4"),
      jepsen(2, "fail", "read\t:timed-out"),
      jepsen(1, "info", "cas\t:timed-out"),
      jepsen(2, "invoke", "read\tnil"),
      jepsen(2, "ok", "read\t2"),
      jepsen(0, "invoke", "cas\t[9 1]"),
      jepsen(0, "fail", "cas\t[9 1]"),
    ].join("\n");
    const operations = parseJepsenLog(text);
    expect(operations).toEqual([
      {
        client: 0,
        input: { kind: "write", value: 4 },
        output: { kind: "written" },
        calledAt: 0,
        returnedAt: 3,
      },
      {
        client: 2,
        input: { kind: "read" },
        output: { kind: "read", value: 2 },
        calledAt: 6,
        returnedAt: 7,
      },
      {
        client: 0,
        input: { kind: "cas", from: 9, to: 1 },
        output: { kind: "cas", applied: false },
        calledAt: 8,
        returnedAt: 9,
      },
      {
        client: 1,
        input: { kind: "cas", from: 4, to: 2 },
        output: undefined,
        calledAt: 1,
        returnedAt: neverReturned,
      },
    ]);
    expect(checkLinearizable(registerModel, operations).verdict).toBe("linearizable");
  });

  it.each([
    ["a line in an unknown format", "rubbish", "rubbish"],
    ["an unknown operation", jepsen(0, "invoke", "swap\t4"), "swap"],
    ["a value that is not a number", jepsen(0, "invoke", "write\tx"), "x"],
    ["a response without a call", jepsen(0, "ok", "read\t1"), "has a call"],
  ])("is rejected if it contains %s", (_, text, part) => {
    expect(() => parseJepsenLog(text)).toThrow(part);
  });
});

describe("a published history of key-value operations", () => {
  it("is parsed with its string values unchanged", () => {
    const text =
      '{:process 3, :type :invoke, :f :append, :key "7", :value "x 0 0 y"}\n' +
      '{:process 3, :type :ok, :f :append, :key "7", :value "x 0 0 y"}\n' +
      '{:process 3, :type :invoke, :f :get, :key "7", :value nil}\n' +
      '{:process 3, :type :ok, :f :get, :key "7", :value ""}\n';
    const operations = parseKeyValueLog(text);
    expect(operations.map((operation) => operation.output)).toEqual([{}, { value: "" }]);
    expect(checkLinearizable(keyValueModel, operations).verdict).toBe("not-linearizable");
    expect(() => parseKeyValueLog("{:process 1}")).toThrow("line 1 is not understood");
  });
});

describe("looking up a sample history's published verdict", () => {
  it.each([
    ["returns 'linearizable' for the file etcd_002.log", "etcd_002.log", true],
    ["returns 'not linearizable' for the file etcd_003.log", "etcd_003.log", false],
    ["returns nothing for the empty file etcd_095.log", "etcd_095.log", undefined],
    ["returns nothing for the unknown file etcd_103.log", "etcd_103.log", undefined],
    ["returns 'linearizable' for the file c10-ok.txt", "c10-ok.txt", true],
    ["returns 'not linearizable' for the file c10-bad.txt", "c10-bad.txt", false],
    ["returns nothing for the file README.md", "README.md", undefined],
  ])("%s", (_, name, verdict) => {
    expect(publishedVerdict(name)).toBe(verdict);
  });
});
