/** Libraries for Java and Go. Each program in `sources/` prints a line `STEP: RESULT` per step. */
import { join } from "node:path";

import { describe, expect, it } from "vitest";

import { cacheFolder, skipWithoutClients } from "../../support/opensearch-clients.js";
import { jvmFlags, timeoutMs, useLauncher } from "./launcher.js";
import { useTarget } from "./target.js";

const { url, urls, call } = useTarget();
const { folder, run } = useLauncher(url);
const sources = join(import.meta.dirname, "sources");

function resultsOf(stdout: string): Record<string, string> {
  const steps = [...stdout.matchAll(/^([^:\n]+): (.*)$/gm)];
  return Object.fromEntries(steps.map(([, name = "", result = ""]) => [name, result]));
}

async function runJava(library: string, main: string): Promise<Record<string, string>> {
  const classPath = ["-cp", `${join(cacheFolder, library, "*")}:.`];
  const files = ["Steps", main].map((name) => join(sources, `${name}.java`));
  const flags = [...jvmFlags.map((flag) => `-J${flag}`), "-proc:none", "-parameters", "-d", "."];
  await run("javac", [...flags, ...classPath, ...files]);
  const { stdout } = await run("java", [...jvmFlags, ...classPath, main, new URL(url()).host]);
  return resultsOf(stdout);
}

describe("a library", { timeout: timeoutMs }, () => {
  it("Spring Data saves, finds and deletes entities", async (context) => {
    skipWithoutClients(context, "spring-data");
    expect(await runJava("spring-data", "SpringData")).toMatchObject({
      save: "Dune",
      saveAll: "[Dune Messiah, Emma, Persuasion, Solaris]",
      findById: "Emma",
      "findById of an unknown ID": "false",
      count: "5",
      findAll: "[Dune, Dune Messiah, Emma, Persuasion, Solaris]",
      "sorted page": "[Solaris, Persuasion]",
      "@Query": "[Dune, Dune Messiah]",
      findByAuthor: "[Emma, Persuasion]",
      findByYearBetween: "[Dune, Solaris]",
      countByAuthor: "2",
      "newer @Version": "7 Dune, revised",
      "older @Version": "conflict, Dune, revised",
      deleteByAuthor: "[Dune Messiah, Dune, revised, Solaris]",
      deleteById: "[Dune Messiah, Dune, revised]",
      deleteAll: "0",
    });
    expect(await call("GET /spring-books/_count")).toMatchObject({ count: 0 });
  });

  it("Hibernate Search indexes, finds and purges entities", async (context) => {
    skipWithoutClients(context, "hibernate-search");
    expect(await runJava("hibernate-search", "HibernateSearch")).toMatchObject({
      "schema validation": "passed",
      count: "3",
      match: "[Dune, Dune Messiah]",
      ZonedDateTime: "[2026-03-01T12:00+01:00[Europe/Vienna]]",
      "range of times": "[Dune, Emma]",
      "scores with a sort": "[Dune Messiah 0.39, Dune 0.52]",
      "sort with a missing value": "[Dune, Emma, Dune Messiah]",
      facet: "{Herbert=2, Austen=1}",
      highlight: "[[Dune <em>Messiah</em>]]",
      scroll: "[Dune, Dune Messiah, Emma]",
      delete: "[Dune, Dune Messiah]",
      purge: "0",
    });
  });

  it("olivere/elastic finds all data nodes, and writes to each", async (context) => {
    skipWithoutClients(context, "olivere");
    const program = join(folder(), "olivere");
    const project = join(cacheFolder, "olivere/project");
    // The build needs the caches of Go, which the environment locates.
    const build = ["build", "-C", project, "-o", program, join(sources, "olivere.go")];
    await run("go", build, { ...globalThis.process.env, CGO_ENABLED: "0" });
    const { stdout } = await run(program, [url()]);
    expect(resultsOf(stdout)).toEqual({
      "written to": urls().toSorted().join(" "),
      get: '{"number":3}',
      search: "29 28 27",
      scroll: "30",
      "deleted by query": "10",
      count: "20",
    });
    expect(await call("GET /olivere/_count")).toMatchObject({ count: 20 });
  });
});
