import { expect, it } from "vitest";

import { certificateFindings } from "../../../../../src/common/security/tls/certificate-files.js";

it.each([
  ["certificate_expires_soon", "After that, other masters, data nodes and clients reject this"],
  ["certificate_expired", "Other masters, data nodes and clients reject this"],
] as const)(
  "the diagnostic '%s' explains that peers and clients reject an expired master certificate",
  (kind, consequence) => {
    const problem = {
      kind,
      reason: "the certificate ends",
      path: "tls.crt",
      advice: "",
      commands: [],
    };
    const files = { problems: [problem], rejection: undefined, endMs: 0 };
    const [finding] = certificateFindings(files, "members");
    expect(finding?.consequences).toEqual([`${consequence} master`]);
  },
);
