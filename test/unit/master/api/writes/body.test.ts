/** Bodies as people and their tools really send them. */
import { describe, expect, it } from "vitest";
import { parse as parseYaml } from "yaml";

import { RestError } from "../../../../../src/common/rest/errors.js";
import { bodySteps } from "../../../../../src/master/api/rest/body.js";
import { encodedWhole } from "../../../../../src/master/api/rest/response-format.js";
import { parse, yaml } from "../../../../support/api/parse-body.js";
const json = "application/json";
const asked = { settings: { number_of_shards: 2 } };

/** Status and text of the refusal. */
function refusal(text: string | Uint8Array, type?: string): string {
  try {
    parse(text, type);
  } catch (thrown) {
    if (thrown instanceof RestError) return `${String(thrown.statusCode)} ${thrown.message}`;
    throw thrown;
  }
  return "taken";
}

describe("request body parsing", () => {
  it.each([
    ["JSON from curl -d", '{"settings":{"number_of_shards":2}}', json],
    ["JSON from Kibana's console", '{\n  "settings": {\n    "number_of_shards": 2\n  }\n}\n', json],
    ["JSON with BOM and CRLF", '\ufeff{\r\n "settings": {"number_of_shards": 2}\r\n}\r\n', json],
    ["JSON from opensearch-js", JSON.stringify(asked), "application/json"],
    ["a Content-Type with a charset", JSON.stringify(asked), "application/json; charset=UTF-8"],
    [
      "the media type of Elasticsearch 8",
      JSON.stringify(asked),
      "application/vnd.elasticsearch+json;compatible-with=8",
    ],
    ["the media type of OpenSearch 3", JSON.stringify(asked), "Application/Vnd.OpenSearch+JSON"],
    ["YAML", "settings:\n  number_of_shards: 2\n", "application/yaml"],
    [
      "YAML that starts with ---",
      "---\r\nsettings: {number_of_shards: 2}\r\n",
      "application/x-yaml",
    ],
  ])("accepts %s", (_sender, text, type) => {
    expect(parse(text, type)).toEqual(asked);
  });

  it.each([
    ["an empty JSON body", "", json],
    ["an empty body without a Content-Type", "", undefined],
    ["a body of only whitespace", " \r\n", json],
  ])("treats %s as no body", (_case, text, type) => {
    expect(parse(text, type)).toBeUndefined();
  });

  it.each([
    [
      "curl's default Content-Type, application/x-www-form-urlencoded",
      "{}",
      "application/x-www-form-urlencoded",
      /^406 .*\[application\/json\]/,
    ],
    [
      "text/plain, which any web page can send cross-origin",
      "{}",
      "text/plain",
      /^406 .*text\/plain/,
    ],
    ["a missing Content-Type", "{}", undefined, /^406 Content-Type header \[\] is not/],
    ["a Content-Type without a slash", "{}", "json", /^400 .*\[json\]/],
    ["truncated JSON", '{"settings":', json, /^400 the request body is not JSON: /],
    ["two JSON values in one body", "{} {}", json, /^400 the request body is not JSON: /],
    ["Latin-1 text", Uint8Array.of(0x22, 0xe9, 0x22), json, /^400 the request body is not UTF-8/],
    [
      "YAML that repeats a key",
      "a: 1\na: 2",
      "application/yaml",
      /^400 .* not YAML: line 2, column 1: the key \[a\]/,
    ],
    [
      "YAML that refers to an anchor (*a)",
      "a: &a [1]\nb: *a",
      "application/yaml",
      /^400 .* not YAML: /,
    ],
    ["deeply nested JSON", `${"[".repeat(5_000)}${"]".repeat(5_000)}`, json, /^400 .*100 levels/],
    [
      "a 70 kB YAML body as too large",
      `a: ${"x".repeat(70_000)}`,
      "application/yaml",
      /^400 .*send JSON/,
    ],
  ])("rejects %s", (_what, text, type, reason) => {
    expect(refusal(text, type)).toMatch(reason);
  });
});

describe("comments in JSON", () => {
  it.each([
    ["appear between any two tokens", '{/**/"a"/*x*/:/***/1//x\n}//'],
    ["contain JSON syntax", '/* "b": 2, { */{"a":1/**/}'],
    ["end with CRLF or CR", '// first line\r\n{"a":1 // "\r}'],
  ])("are skipped if they %s", (_case, text) => {
    expect(parse(text, json)).toEqual({ a: 1 });
  });

  it("are not recognized inside a string literal", () => {
    expect(parse('{"//":"/* \\" */"}', json)).toEqual({ "//": '/* " */' });
  });

  it.each([
    ["an unterminated comment", '{"a":1/*', "line 1, column 7: a comment has no end"],
    [
      "a single slash instead of //",
      '{"a":1/2}',
      "line 1, column 7: unexpected `/`; start a comment with",
    ],
    ["a #-style comment", '{"a":1 # x\n}', "line 1, column 8: unexpected `#`; remove the comment"],
    [
      "a trailing comma before a comment",
      '{"a":1, /*\n*/ }',
      "line 2, column 4: unexpected `}`; remove the comma before it",
    ],
  ])("a syntax error gives the exact position for %s", (_case, text, reason) => {
    expect(refusal(text, json)).toContain(reason);
  });
});

describe("the YAML parser", () => {
  // The expected values come from the parser of OpenSearch 2.19.
  it.each([
    [
      "booleans such as yes and off",
      "[yes, No, ON, off, TRUE, y, n, yEs, 'yes']",
      '[true,false,true,false,true,"y","n","yEs","yes"]',
    ],
    ["null values", "[~, Null, {a}, [a: 1]]", '[null,null,{"a":null},[{"a":1}]]'],
    ["an empty value", "", "null"],
    [
      "octal, hexadecimal and binary numbers",
      "[010, -010, 00, 08, 0o17, -0x1f, 0b101, 0x_]",
      '[8,-8,0,"08","0o17",-31,5,"0x_"]',
    ],
    [
      "numbers with underscores, signs and dots",
      "[1_000, 0_7, _1, 1_0.5, 09.5, +5, -.5, 5., .]",
      '[1000,7,"_1",10.5,9.5,5,-0.5,5.0,"."]',
    ],
    ["a hexadecimal number above 64 bits", "0xFFFFFFFFFFFFFFFFFF", "4722366482869645213695"],
    ["times and dates", "[190:20:30, 2024-01-15]", '["190:20:30","2024-01-15"]'],
    [
      "timestamp, binary and custom tags",
      "[!!timestamp 2024-01-15, !!binary aGk=, !foo 5]",
      '["2024-01-15","aGk=","5"]',
    ],
    ["the !!set tag", "!!set {a, b}", '{"a":null,"b":null}'],
    ["the !!omap tag", "!!omap [a: 1, b: 2]", '[{"a":1},{"b":2}]'],
    [
      "string and number tags",
      "[!!str 5, !!int '5', !!int x, !!float 5, ! 5]",
      '["5",5,"x",5.0,5]',
    ],
    ["boolean and null tags", "[!!bool 'y', !!bool x, !!null x]", '[true,"x",null]'],
    [
      "keys that look like booleans, numbers or merge keys",
      "{yes: 1, 010: 2, ~: 3, <<: {a: 1}}",
      '{"yes":1,"010":2,"~":3,"<<":{"a":1}}',
    ],
  ])("reads %s as OpenSearch does", (_case, value, expected) => {
    expect(JSON.stringify(parse(`v: ${value}`, yaml))).toBe(`{"v":${expected}}`);
  });

  it.each([1, 62, 63, 64, 65, 128])(
    "detects a syntax error that follows %i valid list item(s)",
    (count) => {
      const start = `v: [${"1,".repeat(count)}`;
      expect(parse(`${start}]`, yaml)).toEqual({ v: Array.from({ length: count }, () => 1) });
      for (const end of [",1]", '"a" "b"]', "1", ".inf]", "{[a]: 1}]", "]]", "]\n---\nb: 1"]) {
        expect([end, refusal(start + end, yaml)]).toEqual([
          end,
          expect.stringMatching(/YAML: line/),
        ]);
      }
      const keys = Array.from({ length: count }, (_, at) => `k${String(at)}: 1\n`).join("");
      expect(refusal(`${keys}k0: 2`, yaml)).toContain("the key [k0] appears twice");
    },
  );

  it.each([
    ["flow-style lists", (count: number) => `${"[".repeat(count)}1${"]".repeat(count)}`],
    ["block-style lists", (count: number) => `${"- ".repeat(count)}1`],
    ["maps", (count: number) => `${"{a: ".repeat(count)}1${"}".repeat(count)}`],
  ])("rejects %s that are nested more than 100 levels deep", (_kind, nested) => {
    expect(refusal(`v:\n ${nested(99)}`, yaml)).toBe("taken");
    for (const count of [100, 3_000]) {
      const reason = refusal(`v:\n ${nested(count)}`, yaml);
      expect(reason).toBe("400 the request body nests deeper than 100 levels");
    }
  });

  it("states the position of a syntax error only once in the error message", () => {
    expect(refusal("a:\n  b: [1,,2]", yaml)).toMatch(/^400 [^:]*: line 2, column 9: [^:]*$/);
  });

  it("skips comments and unknown directives around the document", () => {
    const text = "# first\n\n%YAML 1.1\n%OTHER x\n--- # second\na: on\n...\n# last\n";
    expect(parse(text, yaml)).toEqual({ a: true });
  });

  it("reads the master's own YAML output, even with very long keys", () => {
    const key = "k".repeat(1_100);
    const value = { [key]: [{ [key]: { a: 1 }, b: 2 }, { [key]: [] }], c: { [key]: "d" } };
    const text = encodedWhole(value, "yaml", false);
    expect(parseYaml(text.toString())).toEqual(value);
    expect(parse(text, yaml)).toEqual(value);
  });
});

describe("parsing of a large request body", () => {
  const count = 10_000;
  const list = { v: Array.from({ length: count }, () => 1) };
  const map = Object.fromEntries(list.v.map((one, at) => [at.toString(36), one]));

  it.each(["json", "cbor", "smile", "yaml"] as const)(
    "yields to the event loop many times while it reads the format '%s'",
    (format) => {
      for (const value of [list, map]) {
        const bytes =
          format === "yaml"
            ? Buffer.from(JSON.stringify(value).replace(/"|:1/g, ""))
            : encodedWhole(value, format, false);
        expect([...bodySteps(bytes, `application/${format}`)].length).toBeGreaterThan(count / 200);
      }
    },
  );

  it.each(["json", "cbor", "smile"] as const)(
    "accepts a very long string in the format '%s'",
    (format) => {
      const value = { v: "\n😀".repeat(150_000) };
      expect(parse(encodedWhole(value, format, false), `application/${format}`)).toEqual(value);
    },
  );

  it.each(["cbor", "smile"] as const)(
    "rejects a body in the format '%s' that is too large after conversion to JSON",
    (format) => {
      const text = "\u0001".repeat(1_000_000);
      for (const value of [{ v: text }, { [text]: 1 }]) {
        const reason = refusal(encodedWhole(value, format, false), `application/${format}`);
        expect(reason).toMatch(/^413 .* when written as JSON/);
      }
    },
  );

  it.each([json, yaml])("limits numbers in %s to 1000 characters", (type) => {
    const text = `{"v":${"9".repeat(1_000)}}`;
    expect(JSON.stringify(parse(text, type))).toBe(text);
    expect(refusal(text.replace("9", "99"), type)).toContain(
      "column 6: a number has more than 1000",
    );
  });
});
