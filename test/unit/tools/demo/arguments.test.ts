import { describe, expect, it } from "vitest";

import { exitCode } from "../../../../src/common/base/errors.js";
import { parseDemoArguments } from "../../../../src/tools/demo/plan.js";

describe("the demo's command line", () => {
  it("has a default for every option", () => {
    expect(parseDemoArguments([], "/home/me")).toEqual({
      once: false,
      directory: "/home/me/.quidditch/demo",
      mode: "raft",
      masters: 3,
      nodes: 3,
      tls: false,
      restartMs: 10_000,
    });
  });

  it("parses --once, --dir, --masters, --nodes and --mode", () => {
    const args = ["--once", "--dir", "/tmp/d", "--masters", "5", "--nodes", "1", "--mode=k8s"];
    expect(parseDemoArguments(args, "/home/me")).toEqual({
      once: true,
      directory: "/tmp/d",
      mode: "kubernetes",
      masters: 5,
      nodes: 1,
      tls: false,
      restartMs: 10_000,
    });
  });

  it("accepts --tls, except with --mode=k8s", () => {
    expect(parseDemoArguments(["--tls"], "/")).toMatchObject({ tls: true });
    expect(() => parseDemoArguments(["--tls", "--mode=k8s"], "/")).toThrow("--tls requires");
  });

  it("parses --restart as seconds", () => {
    expect(parseDemoArguments(["--restart", "3"], "/")).toMatchObject({ restartMs: 3000 });
  });

  it("yields no options if --help is given", () => {
    expect(parseDemoArguments(["--help"], "/")).toBeUndefined();
  });

  it.each([
    ["--masters 2", ["--masters", "2"], "--masters '2'"],
    ["--nodes 10", ["--nodes", "10"], "--nodes '10'"],
    ["a number with a leading zero", ["--nodes", "03"], "--nodes '03'"],
    ["an unknown mode", ["--mode", "etcd"], "--mode 'etcd'"],
    ["--restart 0", ["--restart", "0"], "--restart '0'"],
    ["--restart 3s, which is not a plain number", ["--restart", "3s"], "--restart '3s'"],
    ["an unknown flag", ["--twice"], "--twice"],
    ["an unexpected argument", ["extra"], "extra"],
  ])("rejects %s", (_, args, text) => {
    const parse = (): unknown => parseDemoArguments(args, "/");
    expect(parse).toThrow(expect.objectContaining({ exit: exitCode.usage }) as Error);
    expect(parse).toThrow(text);
  });
});
