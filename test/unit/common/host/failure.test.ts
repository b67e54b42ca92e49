/** Tests the message and exit status of a process for each kind of thrown value. */
import { describe, expect, it } from "vitest";
import { exitCode, FatalError, MasterError } from "../../../../src/common/base/errors.js";
import { failureOf } from "../../../../src/common/host/exit.js";

function systemError(code: string): Error {
  return Object.assign(new Error(`${code}: as the system says it, write`), { code });
}

describe("classification of fatal errors", () => {
  it("a FatalError keeps its exit status, message and details", () => {
    const thrown = new FatalError(exitCode.dataRefused, "refused", { file: "/a" });
    const failure = { code: exitCode.dataRefused, message: "refused", details: { file: "/a" } };
    expect(failureOf(thrown)).toEqual(failure);
  });

  it.each(["ENOSPC", "EDQUOT", "EIO", "EROFS"])("%s counts as a temporary disk failure", (code) => {
    const { code: exit, message, details } = failureOf(systemError(code));
    expect(exit).toBe(exitCode.temporary);
    expect(message).toContain(`${code}: as the system says it`);
    expect(message).toContain("free space");
    expect(details["code"]).toBe(code);
  });

  it.each(["EACCES", "EPERM"])("%s counts as a configuration error, and suggests chown", (code) => {
    const { code: exit, message } = failureOf(systemError(code));
    expect(exit).toBe(exitCode.config);
    expect(message).toContain(`${code}: as the system says it`);
    expect(message).toContain("chown -R");
  });

  it.each(["ENOTDIR", "EISDIR"])("the error %s indicates an unusable data directory", (code) => {
    const { code: exit, message } = failureOf(systemError(code));
    expect(exit).toBe(exitCode.dataRefused);
    expect(message).toContain(`${code}: as the system says it`);
    expect(message).toContain("replace this member");
  });

  it.each([
    ["an unlisted system error (EBADF)", systemError("EBADF")],
    ["an uncaught MasterError", new MasterError("corrupt", "broken")],
    ["a TypeError", new TypeError("broken")],
    ["a thrown string", "broken"],
  ])("%s counts as a bug, and includes the stack trace", (_what, thrown) => {
    const { code, message, details } = failureOf(thrown);
    expect(code).toBe(exitCode.bug);
    expect(message).not.toBe("");
    expect(details["error"]).toContain(message);
  });
});
