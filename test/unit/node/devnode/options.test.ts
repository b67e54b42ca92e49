import { describe, expect, it } from "vitest";

import { FatalError, exitCode } from "../../../../src/common/base/errors.js";
import { parseCommandLine } from "../../../../src/node/devnode/options.js";

const minimal = ["--node-id", "n1", "--data-dir", "/d", "--master", "127.0.0.1:9301"];

function exitOf(args: readonly string[]): { exit: number; text: string } {
  try {
    parseCommandLine(args);
  } catch (error) {
    if (error instanceof FatalError) return { exit: error.exit, text: error.message };
    throw error;
  }
  return { exit: 0, text: "" };
}

describe("the command line of a data node", () => {
  it("has defaults for everything but id, folder and masters", () => {
    expect(parseCommandLine(minimal)).toEqual({
      kind: "serve",
      logLevel: "info",
      options: {
        nodeId: "n1",
        bindAddr: "127.0.0.1",
        grpcPort: 9303,
        masters: ["127.0.0.1:9301"],
        dataDir: "/d",
        tier: "",
        maxShards: 0,
        labels: {},
        version: "1.0.0",
        equipment: {
          diskBytes: 0,
          ballastBytes: 0,
          copyBytes: 0,
          recoveryMs: 0,
          recoveryBytesPerSec: 0,
        },
        mode: "reference",
      },
    });
  });

  it("accepts --ca, --cert and --key together, but not --ca alone", () => {
    const files = ["--ca", "a", "--cert", "b", "--key", "c"];
    expect(parseCommandLine([...minimal, ...files])).toMatchObject({
      options: { tls: { ca: "a", cert: "b", key: "c" } },
    });
    expect(exitOf([...minimal, "--ca", "a"])).toMatchObject({ exit: exitCode.usage });
  });

  it("takes sizes with units, a zone and a version", () => {
    const invocation = parseCommandLine([
      ...minimal,
      ...["--disk-bytes", "100gb", "--ballast-bytes", "1mb", "--copy-bytes", "7"],
      ...["--recovery-ms", "250", "--recovery-bytes-per-sec", "2kb"],
      ...["--zone", "b", "--label", "rack=r1", "--version", "2.1.0"],
    ]);
    expect(invocation).toMatchObject({
      kind: "serve",
      options: {
        version: "2.1.0",
        labels: { rack: "r1", zone: "b" },
        equipment: {
          diskBytes: 100 * 2 ** 30,
          ballastBytes: 2 ** 20,
          copyBytes: 7,
          recoveryMs: 250,
          recoveryBytesPerSec: 2048,
        },
      },
    });
  });

  it("configures a fleet of nodes with --count and --zones", () => {
    expect(parseCommandLine([...minimal, "--count", "300", "--zones", "a,b,c"])).toMatchObject({
      kind: "fleet",
      fleet: { count: 300, zones: ["a", "b", "c"] },
      options: { nodeId: "n1" },
    });
  });

  it("takes lists of masters and labels", () => {
    const invocation = parseCommandLine([
      ...["--node-id", "n1", "--data-dir", "/d", "--master", "a:1,[::1]:2", "--master", "c:3"],
      ...["--label", "zone=a", "--label", "rack=r=1", "--advertise-addr", "10.0.0.1"],
    ]);
    expect(invocation).toMatchObject({
      options: {
        masters: ["a:1", "[::1]:2", "c:3"],
        labels: { zone: "a", rack: "r=1" },
        advertiseAddr: "10.0.0.1",
      },
    });
  });

  it.each([
    ["an unknown flag", ["--nonsense"], exitCode.usage, "--nonsense"],
    ["a missing --master", ["--node-id", "n1", "--data-dir", "/d"], exitCode.usage, "--master"],
    ["a missing --node-id", ["--data-dir", "/d", "--master", "a:1"], exitCode.usage, "--node-id"],
    ["a missing --data-dir", ["--node-id", "n1", "--master", "a:1"], exitCode.usage, "--data-dir"],
    [
      "--label in the legacy Go mode",
      [...minimal, "--mode", "go", "--label", "a=b"],
      exitCode.usage,
      "--label",
    ],
    [
      "--disk-bytes in the legacy Go mode",
      [...minimal, "--mode", "go", "--disk-bytes", "1gb"],
      exitCode.usage,
      "--disk-bytes",
    ],
    [
      "--zone in the legacy Go mode",
      [...minimal, "--mode", "go", "--zone", "a"],
      exitCode.usage,
      "--zone",
    ],
    ["--zones without --count", [...minimal, "--zones", "a,b"], exitCode.usage, "--count"],
    ["--count 0", [...minimal, "--count", "0"], exitCode.config, "--count '0'"],
    ["a --count above 1000", [...minimal, "--count", "1001"], exitCode.config, "--count '1001'"],
    [
      "a --count that needs ports above 65535",
      [...minimal, "--count", "9", "--grpc-port", "65530"],
      exitCode.config,
      "--count '9'",
    ],
    [
      "a disk size that is not a number",
      [...minimal, "--disk-bytes", "much"],
      exitCode.config,
      "--disk-bytes 'much'",
    ],
    [
      "a disk size that is too large",
      [...minimal, "--disk-bytes", "99999999tb"],
      exitCode.config,
      "--disk-bytes '99999999tb'",
    ],
    [
      "a --recovery-ms value with a unit",
      [...minimal, "--recovery-ms", "1s"],
      exitCode.config,
      "--recovery-ms '1s'",
    ],
    [
      "a port above 65535",
      [...minimal, "--grpc-port", "70000"],
      exitCode.config,
      "--grpc-port '70000'",
    ],
    ["a negative port", [...minimal, "--grpc-port", "-1"], exitCode.usage, "--grpc-port"],
    [
      "a shard limit that is not a number",
      [...minimal, "--max-shards", "many"],
      exitCode.config,
      "--max-shards 'many'",
    ],
    ["an unknown mode", [...minimal, "--mode", "rust"], exitCode.config, "--mode 'rust'"],
    ["a label without a value", [...minimal, "--label", "zone"], exitCode.config, "--label 'zone'"],
    [
      "a master address without a port",
      [...minimal, "--master", "nohost"],
      exitCode.config,
      "--master 'nohost'",
    ],
    [
      "a master address with port 0",
      [...minimal, "--master", "a:0"],
      exitCode.config,
      "--master 'a:0'",
    ],
    [
      "a bind address with a space",
      [...minimal, "--bind-addr", "a b"],
      exitCode.config,
      "--bind-addr 'a b'",
    ],
    [
      "a node ID that is a path",
      [...minimal, "--node-id", "../n"],
      exitCode.config,
      "--node-id '../n'",
    ],
  ])("rejects %s", (_, args, exit, text) => {
    const refused = exitOf(args);
    expect(refused.exit).toBe(exit);
    expect(refused.text).toContain(text);
  });
});
