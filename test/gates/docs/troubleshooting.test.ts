/** The troubleshooting page names only things that exist. */
import { readFileSync, readdirSync } from "node:fs";
import { constants } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

import { describe, expect, it } from "vitest";

import { errorTable, exitCode, grpcStatus } from "../../../src/common/base/errors.js";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const page = readFileSync(join(root, "docs/troubleshooting.md"), "utf8");
const sources = readdirSync(join(root, "src"), { recursive: true, encoding: "utf8" })
  .filter((file) => file.endsWith(".ts") && !file.startsWith("generated"))
  .map((file) => readFileSync(join(root, "src", file), "utf8"));

/** The rows of the table under a heading, cell by cell. */
function rowsUnder(heading: string): readonly (readonly string[])[] {
  const part = page.split("\n## ").find((text) => text.startsWith(heading)) ?? "";
  const rows = part.split("\n").filter((line) => line.startsWith("| "));
  return rows.slice(2).map((row) => row.split("|").map((cell) => cell.trim()));
}

describe("docs/troubleshooting.md", () => {
  it("lists only log events that exist in the source", () => {
    const events = rowsUnder("Log events").flatMap(([, cell = ""]) =>
      [...cell.matchAll(/`([a-z-]+)`/g)].map(([, event = ""]) => event),
    );
    expect(events.length).toBeGreaterThan(20);
    const known = new Set(
      sources.flatMap((text) => [...text.matchAll(/"([a-z]+(?:-[a-z]+)*)"/g)].map(([, e]) => e)),
    );
    expect(events.filter((event) => !known.has(event))).toEqual([]);
  });

  it("has every exit code", () => {
    const codes = rowsUnder("Exit status of `quidditch-master`").map(([, code]) => Number(code));
    const ofSignals = [constants.signals.SIGABRT, constants.signals.SIGKILL].map((n) => 128 + n);
    expect(codes).toEqual([...Object.values(exitCode), ...ofSignals].sort((a, b) => a - b));
  });

  it("lists every gRPC error status except CANCELLED and UNIMPLEMENTED", () => {
    const text = rowsUnder("Errors for clients").flat().join(" ");
    const sent = new Set<number>(Object.values(errorTable).map(({ grpc }) => grpc));
    const names = Object.entries(grpcStatus).flatMap(([name, status]) =>
      sent.has(status) ? [name.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()] : [],
    );
    expect(names.filter((name) => !text.includes(`\`${name}\``))).toEqual([
      "CANCELLED",
      "UNIMPLEMENTED",
    ]);
  });
});
