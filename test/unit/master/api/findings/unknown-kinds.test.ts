import { expect, it } from "vitest";

import { fromMessage, toMessage } from "../../../../../src/master/api/findings-report.js";
import { hasFlag } from "../../../../../src/common/base/finding-kinds.js";
import type { Finding__Output } from "../../../../../src/common/generated/quidditch/master/Finding.js";

it.each(["kind_of_a_newer_release", "constructor"])(
  "a health check result survives a protobuf round trip even if its type is unknown (type name %j)",
  (kind) => {
    const content = { kind, subjects: ["m1"], text: "New", advice: "Wait", since_ms: 7 };
    const message = { ...content, consequences: [], commands: [], severity: "SEVERITY_NEW" };
    const finding = fromMessage(message as unknown as Finding__Output);
    expect(toMessage(finding)).toEqual({ ...message, severity: "SEVERITY_WARNING" });
    expect(hasFlag(finding, "isLeaderless")).toBe(false);
  },
);
