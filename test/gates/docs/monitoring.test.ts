/** The alert rules and the Grafana dashboard ask for metrics that masters or nodes have. */
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { describe, expect, it } from "vitest";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const folder = join(root, "config/monitoring");
const sources = readdirSync(join(root, "src"), { recursive: true, encoding: "utf8" })
  .filter((file) => file.endsWith(".ts") && !file.startsWith("generated"))
  .map((file) => readFileSync(join(root, "src", file), "utf8"))
  .join("\n");
const groups = [
  /^quidditch_(master_|node_)?/,
  /^quidditch_(master_)?(raft|wal)_(replication_lag_)?/,
];
const hasPromtool = spawnSync("promtool", ["--version"]).status === 0;

describe("config/monitoring", () => {
  it.each(["alerts.yml", "grafana-dashboard.json"])("%s uses only existing metrics", (file) => {
    const text = readFileSync(join(folder, file), "utf8");
    const names = new Set(text.match(/\bquidditch_[a-z_]+/g));
    expect(names.size).toBeGreaterThan(2);
    const isKnown = (name: string): boolean => {
      // The servers put the names of some groups together.
      const short = name.replace(/_(bucket|sum|count)$/, "");
      return [short, ...groups.map((group) => short.replace(group, ""))].some((one) =>
        new RegExp(`["\`/ ]${one}["\`]`).test(sources),
      );
    };
    expect([...names].filter((name) => !isKnown(name))).toEqual([]);
  });

  it("has alert rules that pass promtool check", (context) => {
    if (!hasPromtool) context.skip("needs promtool, from Debian's package prometheus");
    const file = join(folder, "alerts.yml");
    const text = execFileSync("promtool", ["check", "rules", file], { encoding: "utf8" });
    expect(text).toMatch(/SUCCESS: \d+ rules found/);
  });
});
