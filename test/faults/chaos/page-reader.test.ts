import { describe, expect, it } from "vitest";

import { problemOf, type Seen } from "./page-reader.js";

const expected = ["c", "b", "a"];
const whole: Seen = {
  messages: expected,
  total: 3,
  alerts: "",
  end: "There are no more matches.",
  asksForToken: false,
  exceptions: [],
  retriesCount: 0,
};
const stopped = { alerts: "The list stops here.", end: "" };
const withGap = { alerts: "Lines are missing.", end: "" };

describe("the reader of the search page", () => {
  it.each<Partial<Seen>>([{}, { ...stopped, messages: ["c"] }, { ...withGap, messages: ["b"] }])(
    "accepts %j",
    (change) => {
      expect(problemOf({ ...whole, ...change }, expected)).toBeUndefined();
    },
  );

  it.each<[string, Partial<Seen>]>([
    ["hides", { messages: ["c", "b"], end: "" }],
    ["hides", { messages: ["c", "b"], alerts: "The counts are incomplete." }],
    ["skips", { ...stopped, messages: ["c", "a"] }],
    ["repeats", { messages: [...expected, "a"] }],
    ["reorders", { ...withGap, messages: ["a", "b"] }],
    ["total", { total: 2 }],
    ["token", { asksForToken: true }],
    ["exception", { exceptions: ["TypeError"] }],
  ])("reports the word %s for %j", (word, change) => {
    expect(problemOf({ ...whole, ...change }, expected)).toContain(word);
  });
});
