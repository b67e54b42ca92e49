/** Every kind of caller tries every HTTP route of the server, in each TLS mode. */

import { describe, expect, it } from "vitest";

import { httpPermissions } from "../../support/api/http-permissions.js";
import {
  modes,
  prepareCallers,
  wrongCells,
} from "../../support/security/access/permission-checks.js";

const setup = prepareCallers();

describe("authorization of API calls", () => {
  it.each(modes)("HTTP callers get only their roles' permissions (TLS mode '%s')", async (mode) => {
    expect(await wrongCells(setup, "HTTP", mode, httpPermissions)).toEqual([]);
  });
});
