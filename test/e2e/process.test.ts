/** A real master keeps serving after signals, such as that of a closed terminal. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, it } from "vitest";

import { client, closeMasters } from "../support/masters.js";
import { eventually } from "../support/processes.js";
import { scratchDirectory } from "../support/storage/scratch.js";
import { startSingleMaster } from "../support/single-master.js";

afterEach(closeMasters);

describe("a master", () => {
  it("keeps running after SIGUSR1, SIGUSR2 and SIGHUP, even if the reloaded configuration is invalid", async () => {
    const config = join(scratchDirectory(), "master.yml");
    writeFileSync(config, "disk_low_bytes: 256MB\n");
    const made = await startSingleMaster("pipe", ["--config", config]);
    const master = made.master(0);
    const said = (text: string): Promise<true> =>
      eventually(`it says ${text}`, () => (master.log().includes(text) ? true : undefined));
    writeFileSync(config, "disk_low_bytes: 128MB\ncluster_name: other\n");
    master.signal("SIGHUP");
    await said('"changed":["disk_low_bytes: 128MiB"],"needRestart":["cluster_name"]');
    writeFileSync(config, "disk_low_bytes: much\n");
    master.signal("SIGHUP");
    await said('"event":"config-refused"');
    master.signal("SIGUSR1");
    master.signal("SIGUSR2");
    await said('"signal":"SIGUSR2"');
    await client(0).createIndex("a");
    expect(await master.stop()).toEqual({ code: 0, signal: null });
  });
});
