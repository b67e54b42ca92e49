/** A launcher is a shell script in dist/ that starts one of the programs with Node.js. */
import { execFileSync } from "node:child_process";

/** Returns the Node.js flags of a launcher, by running it with `echo` in place of Node.js. */
export function nodeFlagsOf(launcher: string): string[] {
  const env = { PATH: "/usr/bin:/bin", QUIDDITCH_NODE: "/bin/echo" };
  const words = execFileSync(launcher, { env, encoding: "utf8" }).split(" ");
  return words.filter((word) => word.startsWith("--"));
}
