/**
 * docs/configuration.md, config/master.yml and config/node.yml match the tables of settings.
 * `UPDATE_GOLDEN=1 npm test -- test/gates/docs/configuration.test.ts` regenerates them.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";

import { usageText } from "../../../src/common/config/args.js";
import { loadConfig } from "../../../src/common/config/load.js";
import { topics } from "../../../src/common/config/settings.js";
import { allSettings, loadNodeConfig } from "../../../src/node/server/config/node-config.js";
import { configurationPage, nodeSampleFile, masterSampleFile } from "../../support/config-texts.js";
import { runBlock } from "../../support/page-commands.js";

const { UPDATE_GOLDEN: update } = globalThis.process.env;
const pagePath = fileURLToPath(new URL("../../../docs/configuration.md", import.meta.url));
const filePath = fileURLToPath(new URL("../../../config/master.yml", import.meta.url));
const nodeFilePath = fileURLToPath(new URL("../../../config/node.yml", import.meta.url));

async function compare(
  path: string,
  make: (text: string) => string | Promise<string>,
): Promise<void> {
  const text = readFileSync(path, "utf8");
  const made = await make(text);
  if (update === "1") writeFileSync(path, made);
  else expect(text).toBe(made);
}

describe("the definition of the master's settings in the code", () => {
  it("matches docs/configuration.md", () => compare(pagePath, configurationPage));
  it("matches config/master.yml", () => compare(filePath, masterSampleFile));

  it("matches --help", () => {
    const flags = topics.flatMap(({ settings }) => settings).filter(({ flag }) => flag);
    expect(flags.length).toBeGreaterThan(15);
    const text = usageText.replace(/\s+/g, " ");
    for (const { flag = "", help } of flags) {
      expect(text).toContain(`--${flag}`);
      expect(text).toContain(help.replaceAll("`", ""));
    }
  });
});

describe("docs/configuration.md", () => {
  it("has a working example of the command 'config check'", async () => {
    const { stdout } = await runBlock("docs/configuration.md", "config check");
    expect(stdout).toMatch(/^raft_port: \d+ +# /m);
  });
});

describe("config/master.yml", () => {
  const text = readFileSync(filePath, "utf8");
  const check = (yaml: string): ReturnType<typeof loadConfig> =>
    loadConfig({
      argv: ["config", "check", "--config=m.yml"],
      env: {},
      hostname: "host-a",
      readFile: () => yaml,
      mayEnter: () => true,
    });

  it("is valid if all its commented settings are enabled", () => {
    const taken = text.replace(/^#(?=\w)/gm, "").replace("mode: off", "mode: required");
    expect(taken.split("\n").filter((line) => /^\w/.test(line)).length).toBeGreaterThan(35);
    expect(check(taken)).toMatchObject({ mistakes: [], warnings: [] });
  });
});

describe("config/node.yml", () => {
  const check = (yaml: string): ReturnType<typeof loadNodeConfig> =>
    loadNodeConfig(
      {
        argv: ["config", "check", "--config=node.yml"],
        env: {},
        hostname: "host-a",
        readFile: () => yaml,
        mayEnter: () => true,
      },
      "1.0.0",
    );

  it("matches the definition of the data node's settings in the code", () =>
    compare(nodeFilePath, nodeSampleFile));

  it("has a valid line for each setting", () => {
    const taken = readFileSync(nodeFilePath, "utf8").replace(/^#(?=\w)/gm, "");
    expect(taken.match(/^\w/gm)).toHaveLength(allSettings.length);
    expect(check(taken)).toMatchObject({ warnings: [] });
  });

  it("is rejected as shipped, because it lists no masters", () => {
    expect(() => check(readFileSync(nodeFilePath, "utf8"))).toThrow("masters: no master is given");
  });
});
