/** The founders of docs/members.md, as their flags are taken. No process is started. */
import { expect, it } from "vitest";

import { loadConfig } from "../../../src/common/config/load.js";
import { runBlock } from "../../support/page-commands.js";

it("docs/members.md starts three masters with the same peers and distinct IDs", async () => {
  const { stdout } = await runBlock("docs/members.md", "--bind-addr 127.0.0.$n", {
    before: 'quidditch-master() { echo "$*"; }',
    replaced: { " 2> /tmp/m$n.log &": "" },
  });
  const founders = stdout
    .trim()
    .split("\n")
    .map((line) => {
      const taken = loadConfig({
        argv: line.split(" "),
        env: {},
        hostname: "host-a",
        readFile: () => undefined,
        mayEnter: () => true,
      });
      if (taken.kind !== "serve") throw new Error(`${line} does not run a master`);
      return taken.config;
    });
  const addresses = founders.map(({ bindAddr, raftPort }) => ({ host: bindAddr, port: raftPort }));
  for (const { peers } of founders) expect(peers).toEqual(addresses);
  for (const key of ["nodeId", "dataDir"] as const) {
    expect(new Set(founders.map((one) => one[key])).size).toBe(3);
  }
});
