/**
 * Project rules that no tool checks: units in the names of numeric settings, up-to-date generated
 * code, and no skipped tests. It reads the sources as text and runs nothing of the product.
 */
import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import ts from "typescript";
import { describe, expect, it } from "vitest";

const root = fileURLToPath(new URL("../..", import.meta.url));
const generated = "src/common/generated/";

/** Files below `folder`, relative to the root; none when it does not exist. */
function filesBelow(folder: string): readonly string[] {
  const path = join(root, folder);
  if (!existsSync(path)) return [];
  return readdirSync(path, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
    .sort();
}

function read(file: string): string {
  return readFileSync(join(root, file), "utf8");
}

const ours = [...filesBelow("src"), ...filesBelow("test")].filter(
  (file) => !file.startsWith(generated) && /\.(ts|mjs|sh)$/.test(file),
);
const texts = [
  ...ours,
  ...["proto", "config", "systemd", ".github", ".ci"].flatMap((folder) => filesBelow(folder)),
  ...["README.md", "ARCHITECTURE.md", "CHANGELOG.md", "SECURITY.md"],
  ...["Dockerfile", "oxlint.config.ts", ".dependency-cruiser.cjs", "package.json"],
].filter((file) => existsSync(join(root, file)));

describe("units in names", () => {
  it("the name of each numeric configuration field includes a unit", () => {
    const file = "src/common/config/model.ts";
    const source = ts.createSourceFile(file, read(file), ts.ScriptTarget.Latest);
    const numeric: string[] = [];
    const visit = (node: ts.Node): void => {
      if (ts.isPropertySignature(node) && node.type?.kind === ts.SyntaxKind.NumberKeyword) {
        if (ts.isIdentifier(node.name)) numeric.push(node.name.text);
      }
      ts.forEachChild(node, visit);
    };
    visit(source);
    expect(numeric.length).toBeGreaterThan(5);
    const unit = /(Ms|Ticks|Bytes|Count|Percent)(Max|Min)?$|[pP]ort$/;
    expect(numeric.filter((name) => !unit.test(name))).toEqual([]);
  });

  it("the name of each numeric constant that a limits.ts file exports includes a unit", () => {
    // A plural is a unit: messages, entries, bytes, ms, heartbeatsForwarded.
    const unit =
      /(s([A-Z][a-z]+ed)?|Count|Percent|Length|Id)(Per[A-Z]\w+?)?(Max|Min|Target|Default)?$/;
    const named = /^port(Min|Max)$/;
    const names = ours
      .filter((file) => basename(file) === "limits.ts")
      .flatMap((file) =>
        [...read(file).matchAll(/^export const (\w+)(?:: number)? = -?[\d(]/gm)].map(
          ([, name]) => `${file} ${name ?? ""}`,
        ),
      );
    expect(names.length).toBeGreaterThan(5);
    expect(
      names.filter((name) => !unit.test(name) && !named.test(name.split(" ")[1] ?? "")),
    ).toEqual([]);
  });
});

describe("source files", () => {
  const sieve = [
    { what: "a skipped test", pattern: /\b(describe|it|test)\.(only|skip|todo|fails)\b/ },
    // Tests call `context.skip` with a reason. CI fails already if it cannot install the API server.
    {
      what: "a conditional test skip without a reason",
      pattern: /\.(skipIf\((?!apiServerSkipReason )|runIf\()/,
    },
    // Only the name of a file decides in which run its tests belong.
    {
      what: "a mark for a longer run",
      pattern: / \[slow\]["`]|\btags: \["slow|env\[.TEST_RUN/,
    },
    { what: "a comment that suppresses type errors", pattern: /@ts-(ignore|nocheck|expect-error)/ },
  ];
  it.each(sieve)("do not contain $what", ({ pattern }) => {
    expect(texts.length).toBeGreaterThan(20);
    const found = texts.filter(
      (file) => file !== "test/gates/tidy.test.ts" && pattern.test(read(file)),
    );
    expect(found).toEqual([]);
  });

  it("do not hard-code a plural noun after a number that could be 1", () => {
    const nouns =
      "aliases|copies|documents|entries|indices|items|keys|lines|masters|members|names|nodes|" +
      "problems|records|replicas|settings|shards|steps|templates|times|tokens|versions|voters|watches";
    const number = "\\$\\{(String|number)\\([^}]*(?<!Max|Min)\\)\\}";
    const pattern = new RegExp(`${number} ([a-z]+ )?(${nouns})\\b`);
    const sources = filesBelow("src").filter((file) => /\.tsx?$/.test(file));
    const lines = sources.flatMap((file) =>
      read(file)
        .split("\n")
        .filter((line) => pattern.test(line) && !line.includes("=== 1 ?"))
        .map((line) => `${file}: ${line.trim()}`),
    );
    expect(lines).toEqual([]);
  });

  it("name only paths in src/ and test/ that exist", () => {
    const files = [...filesBelow("src"), ...filesBelow("test")];
    const pages = [...filesBelow("docs"), ...files].filter((file) => file.endsWith(".md"));
    // A path can end early, as a filter of `npm test` does. Imports end with `.js`.
    const known = `\n${files.join("\n")}`;
    const isKnown = (path: string): boolean => known.includes(`\n${path.replace(/\.(js)?$/, "")}`);
    const missing = [...texts, ...pages].flatMap((file) =>
      (
        read(file)
          .replaceAll(/from "\..*/g, "")
          .match(/(?<![\w-])(src|test)\/[\w./-]+/g) ?? []
      )
        .filter((path) => !isKnown(path))
        .map((path) => `${file}: ${path}`),
    );
    expect(missing).toEqual([]);
  });

  it("have kebab-case names", () => {
    const names = ours.map((file) => basename(file));
    const kebab = /^[a-z0-9]+(-[a-z0-9]+)*(\.[a-z]+)+$/;
    expect(ours.filter((_, position) => !kebab.test(names[position] ?? ""))).toEqual([]);
  });

  it("start with a comment, except for test files", () => {
    const opening = /^(#!.*\n)?(\/\*\*|#|\/\/ )/;
    const tested = ours.filter((file) => !file.endsWith(".test.ts"));
    expect(tested.filter((file) => !opening.test(read(file)))).toEqual([]);
  });

  it("fit into 100 columns", () => {
    const long = ours.flatMap((file) =>
      read(file)
        .split("\n")
        .map((line, position) => ({ line, place: `${file}:${position + 1}` }))
        // Prettier breaks what can be broken; texts and patterns stay whole.
        .filter(({ line }) => line.length > 100 && !/["'`/]/.test(line))
        .map(({ place }) => place),
    );
    expect(long).toEqual([]);
  });
});

describe("commands in messages", () => {
  const adminGroups = "backup|cluster|index|member|node|plan|settings|shard|tls|token|wal";
  const headings = read("docs/commands.md").matchAll(/^#+ `?([a-z]+ [a-z-]+)`?$/gm);
  const adminVerbs = [...headings].map(([, words]) => words);
  const starts = [
    `quidditch-admin (${adminGroups})`,
    `(?<=^|: )(${adminVerbs.join("|")})`,
    ...["chmod", "chown", "helm upgrade", "journalctl", "kubectl (-n|apply|create|delete)"],
    ...["openssl", "runuser", "systemctl", "--node(?= )", "--set(?= )"],
  ];
  /** Matches a text that ends where a command has its next argument. */
  const openCommand = new RegExp(`(${starts.join("|")})( [\\w=:/-]+)*[ =]$`);
  /** Numbers, quoted words, and variables that hold several words of a command. */
  const safeValue = /^String\(|\bshellWord\b|^(args|command)$|^content === /;

  it("quote each value for the shell", () => {
    expect(adminVerbs).toContain("index show");
    const unquoted: string[] = [];
    const sources = filesBelow("src").filter((file) =>
      /^src\/(?!tools\/(?!hooks)).*\.tsx?$/.test(file),
    );
    for (const file of sources.filter((one) => read(one).includes("${"))) {
      const source = ts.createSourceFile(file, read(file), ts.ScriptTarget.Latest, true);
      const visit = (node: ts.Node): void => {
        if (ts.isTemplateExpression(node) && !ts.isTaggedTemplateExpression(node.parent)) {
          let before = node.head.text;
          for (const { expression, literal } of node.templateSpans) {
            const value = expression.getText();
            if (openCommand.test(before) && !safeValue.test(value)) {
              unquoted.push(`${file}: ${before.slice(-40)}\${${value}}`);
            }
            before += `VALUE${literal.text}`;
          }
        }
        ts.forEachChild(node, visit);
      };
      visit(source);
    }
    expect(unquoted).toEqual([]);
  });
});

describe("the leader's components", () => {
  it("discard no error without looking at it, because it can be a failed assertion", () => {
    const discards = /catch \{|\.catch\(\(\) =>|\.then\((\w+), (\1\)|\(\) =>)/;
    const files = [...filesBelow("src/master/leader"), ...filesBelow("src/master/api/findings")];
    expect(files.filter((file) => discards.test(read(file)))).toEqual([]);
  });
});

describe("property tests", () => {
  it("have a fixed seed", () => {
    const unseeded: string[] = [];
    for (const file of ours.filter((one) => read(one).includes('from "fast-check"'))) {
      const source = ts.createSourceFile(file, read(file), ts.ScriptTarget.Latest, true);
      const visit = (node: ts.Node): void => {
        if (ts.isCallExpression(node) && /^fc\.(assert|sample)$/.test(node.expression.getText())) {
          if (!/\bseed\b/.test(node.arguments[1]?.getText() ?? "")) unseeded.push(file);
        }
        ts.forEachChild(node, visit);
      };
      visit(source);
    }
    expect(unseeded).toEqual([]);
  });
});

describe("generated code", () => {
  it("equals the current output of npm run gen:wire", () => {
    const parsed: unknown = JSON.parse(read("package.json"));
    const command = scriptOf(parsed, "gen:wire").split(/\s+/);
    const outAt = command.indexOf("-O");
    expect(outAt).toBeGreaterThan(0);
    const folder = mkdtempSync(join(tmpdir(), "wire-gen-"));
    try {
      const args = command.slice(1).map((word, position) => (position === outAt ? folder : word));
      const program = join(root, "node_modules/.bin", command[0] ?? "");
      execFileSync(program, args, { cwd: root, stdio: "pipe" });
      const fresh = readdirSync(folder, { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map((entry) => relative(folder, join(entry.parentPath, entry.name)))
        .sort();
      const kept = filesBelow(generated).map((file) => file.slice(generated.length));
      expect(kept, "run: npm run gen:wire").toEqual(fresh);
      const stale = fresh.filter(
        (file) => readFileSync(join(folder, file), "utf8") !== read(join(generated, file)),
      );
      expect(stale, "run: npm run gen:wire").toEqual([]);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});

function scriptOf(parsed: unknown, name: string): string {
  if (typeof parsed !== "object" || parsed === null || !("scripts" in parsed)) return "";
  const scripts = parsed.scripts;
  if (typeof scripts !== "object" || scripts === null) return "";
  const script: unknown = Object.entries(scripts).find(([key]) => key === name)?.[1];
  return typeof script === "string" ? script : "";
}
