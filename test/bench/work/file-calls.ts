/**
 * Counts the disk calls of this process. Import it before any module that stores a function of
 * node:fs. Named imports see the counting functions immediately.
 */
import fs from "node:fs";
import { syncBuiltinESMExports } from "node:module";

/** Calls so far. For a file opened in write-through mode, only the writes count. */
export const fileCalls = { writes: 0, syncs: 0 };

type Name = "write" | "writev" | "fdatasync" | "fsync";

for (const name of ["write", "writev"] as const) count(name, "writes");
for (const name of ["fdatasync", "fsync"] as const) count(name, "syncs");
syncBuiltinESMExports();

/** Puts a counting function in the place of one, and of the one that waits. */
function count(name: Name, as: keyof typeof fileCalls): void {
  for (const one of [name, `${name}Sync`] as const) {
    const counting = new Proxy(fs[one], {
      apply: (target, self, args) => {
        fileCalls[as] += 1;
        return Reflect.apply(target, self, args) as unknown;
      },
    });
    Object.assign(fs, { [one]: counting });
  }
}
