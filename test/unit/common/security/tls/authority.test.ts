import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";

import { CertificateAuthority } from "../../../../../src/common/security/tls/authority.js";

const folder = mkdtempSync(join(tmpdir(), "quidditch-ca-"));

afterAll(() => {
  rmSync(folder, { recursive: true });
});

it.each(["prod:eu", "prod:1a", "a:b:1", "prod.", "prod..eu"])(
  "creating a CA fails for the unsupported cluster name '%s'",
  (name) => {
    const directory = join(folder, name);
    expect(() => CertificateAuthority.create(directory, name, () => 0)).toThrow("Choose a name");
    expect(existsSync(directory)).toBe(false);
  },
);

it.each(["prod", "Prod_1.eu-west", "prod:1"])(
  "a CA can be created for the cluster name '%s'",
  (name) => {
    CertificateAuthority.create(join(folder, name), name, () => 0);
    expect(existsSync(join(folder, name, "ca.crt"))).toBe(true);
  },
);
