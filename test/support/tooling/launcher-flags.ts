/** Reads the Node flags from a launcher, one of the shell scripts in dist/ that start a program. */
import { execFileSync } from "node:child_process";

/** Returns the flags that the launcher passes to Node. Makes the launcher run `echo` as Node. */
export function nodeFlagsOf(launcher: string): string[] {
  const env = { PATH: "/usr/bin:/bin", QUIDDITCH_NODE: "/bin/echo" };
  const words = execFileSync(launcher, { env, encoding: "utf8" }).split(" ");
  return words.filter((word) => word.startsWith("--"));
}
