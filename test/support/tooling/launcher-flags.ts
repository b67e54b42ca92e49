/** Reads the flags of a launcher: a shell script in dist/ that starts a program with Node.js. */
import { execFileSync } from "node:child_process";

/** Runs the launcher with `echo` in place of Node.js, and returns the flags that `echo` prints. */
export function nodeFlagsOf(launcherPath: string): string[] {
  const env = { PATH: "/usr/bin:/bin", QUIDDITCH_NODE: "/bin/echo" };
  const words = execFileSync(launcherPath, { env, encoding: "utf8" }).split(" ");
  return words.filter((word) => word.startsWith("--"));
}
