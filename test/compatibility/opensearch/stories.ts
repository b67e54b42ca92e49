/**
 * `npm run compare -- stories FOLDER`: runs the test stories of OpenSearch's API specification with
 * their official runner. A story is a file with requests and the expected responses.
 */
import { spawn } from "node:child_process";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { text } from "node:stream/consumers";
import { stripVTControlCharacters } from "node:util";
import { parse } from "yaml";

const repository = "https://github.com/opensearch-project/opensearch-api-specification";
const runner = join("tools", "src", "tester", "test.ts");
const typescriptLoader = join("node_modules", "ts-node", "dist", "bin.js");
const storyFolder = join("tests", "default");

/** Path to the methods that masters serve. Names in braces stand for any name. */
type ServedPaths = Readonly<Record<string, object>>;

interface StoryRequest {
  readonly path: string;
  readonly method: string | readonly string[];
}

type Story = Readonly<
  Partial<Record<"prologues" | "chapters" | "epilogues", readonly StoryRequest[]>>
>;

/** Returns what is missing in a copy of the specification, and how to get it. */
export function problemOfCopy(folder: string): string | undefined {
  if (!existsSync(join(folder, runner))) {
    return `${folder} has no ${runner}. Get the specification first:\n  git clone ${repository}`;
  }
  if (existsSync(join(folder, typescriptLoader))) return undefined;
  return `${folder} has no dependencies. Install them first:\n  npm ci --prefix ${folder}`;
}

interface StoryResults {
  /** Sentence with the numbers of stories. */
  readonly counts: string;
  /** Lines about the failed stories. */
  readonly failures: readonly string[];
}

/**
 * Runs all stories whose paths the master at `url` serves.
 *
 * @throws Error if the runner stopped before their end
 */
export async function runStories(folder: string, url: string): Promise<StoryResults> {
  const copy = resolve(folder);
  const all = storiesIn(join(copy, storyFolder));
  const document = (await (await fetch(`${url}/_openapi.json`)).json()) as { paths: ServedPaths };
  const served = all.filter((file) => {
    return isServed(parse(readFileSync(file, "utf8")) as Story, document.paths);
  });
  const lines = (await outputOfRunner(copy, served, url)).split("\n");
  const countOf = (results: RegExp): number => lines.filter((line) => results.test(line)).length;
  const [passed, failed] = [countOf(/^(?:PASSED|SKIPPED)/), countOf(/^(?:FAILED|ERROR)/)];
  if (passed + failed !== served.length) {
    throw new Error(`the runner did not run all stories:\n${lines.join("\n")}`);
  }
  const omitted = `${String(all.length - served.length)} need paths that masters do not serve`;
  return {
    counts: `stories: ${String(passed)} passed, ${String(failed)} failed, ${omitted}`,
    failures: lines.filter((line) => /^\s*(?:FAILED|ERROR)/.test(line)),
  };
}

function storiesIn(folder: string): readonly string[] {
  const names = readdirSync(folder, { recursive: true, encoding: "utf8" }).sort();
  const stories = names.filter((name) => {
    return name.endsWith(".yaml") && !name.includes("node_modules");
  });
  return stories.map((name) => join(folder, name));
}

function isServed(story: Story, paths: ServedPaths): boolean {
  const { prologues = [], chapters = [], epilogues = [] } = story;
  return [...prologues, ...chapters, ...epilogues].every(({ path, method }) => {
    const found = Object.entries(paths).filter(([known]) => matches(known, path));
    return [method].flat().every((one) => {
      const name = one === "HEAD" ? "get" : one.toLowerCase();
      return found.some(([, methods]) => name in methods);
    });
  });
}

/** Names that begin with `_` are never those of an index. Some paths in stories begin without `/`. */
function matches(known: string, path: string): boolean {
  const [knownParts, parts] = [partsOf(known), partsOf(path)];
  return (
    parts.length === knownParts.length &&
    parts.every((part, position) => {
      const knownPart = knownParts[position] ?? "";
      return part === knownPart || (knownPart.startsWith("{") && !part.startsWith("_"));
    })
  );
}

function partsOf(path: string): readonly string[] {
  return path.replace(/^\//, "").split("/");
}

/**
 * The runner accepts one folder of stories, and requires their place relative to its schemas. So it
 * runs in a folder with links to the selected stories.
 */
async function outputOfRunner(
  copy: string,
  stories: readonly string[],
  url: string,
): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), "quidditch-stories-"));
  try {
    for (const story of stories) {
      const link = join(folder, relative(copy, story));
      mkdirSync(dirname(link), { recursive: true });
      symlinkSync(story, link);
    }
    for (const name of ["json_schemas", "spec"]) symlinkSync(join(copy, name), join(folder, name));
    const args = [join(copy, typescriptLoader), join(copy, runner), "--opensearch-url", url];
    const child = spawn(process.execPath, args, {
      cwd: folder,
      env: { TS_NODE_TRANSPILE_ONLY: "1", OPENSEARCH_PASSWORD: "unused" },
      stdio: ["ignore", "pipe", "inherit"],
    });
    return stripVTControlCharacters(await text(child.stdout));
  } finally {
    rmSync(folder, { recursive: true });
  }
}
