/**
 * `npm run compare -- opensearch`: sends the requests in `requests/` to a real OpenSearch and to a
 * master, and prints where the responses differ. `npm run compare -- stories`: see stories.ts.
 * `npm run compare -- documents` and `names`: see comparison.ts in these folders.
 */
import { parseArgs } from "node:util";

import { differencesAt, startComparedCluster } from "./compared-cluster.js";
import { compareDocuments } from "./documents/comparison.js";
import { compareNames } from "./names/comparison.js";
import { record, recordedResponses, withoutDates, type Recorded } from "./recording.js";
import { requestsOf, send, titleOf, topics } from "./requests.js";
import { problemOfCopy, runStories } from "./stories.js";

const usage = `usage: [OPENSEARCH=URL] npm run compare -- opensearch [--record] [TOPIC...]
  Compares the responses of a master with those of OpenSearch 2.19, and exits with status 1 if they
  differ. OPENSEARCH is the address of a cluster with two nodes and without indices. All its indices
  are deleted. Without OPENSEARCH, the recorded responses are used.
  --record   store the responses of OPENSEARCH for the tests
topics: ${topics().join(" ")}

usage: OPENSEARCH=URL npm run compare -- documents [--record] [SEED...]
  Compares the documents, hits and errors of quidditch-node with those of OpenSearch 2.19. Each SEED
  adds a random sequence of calls to those of the tests. The cluster must have no indices.

usage: OPENSEARCH=URL npm run compare -- names SEED...
  Compares the documents that random index expressions select. The cluster must have no indices.

usage: npm run compare -- stories FOLDER
  Runs the test stories of OpenSearch's API specification whose paths masters serve, and exits with
  status 1 if one fails. FOLDER is a copy of the specification with installed dependencies.`;

const { values, positionals } = parseArgs({
  options: {
    record: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
  allowPositionals: true,
});
const [peer, ...chosen] = positionals;
const realUrl = globalThis.process.env["OPENSEARCH"]?.split(",", 1)[0];
const unknown = chosen.filter((topic) => !topics().includes(topic));
const [folder] = chosen;
const areSeeds = chosen.every((one) => /^\d+$/.test(one));
if (values.help) {
  console.log(usage);
} else if (peer === "stories" && folder !== undefined && chosen.length === 1) {
  process.exitCode = await checkStories(folder);
} else if (peer === "names" && realUrl !== undefined && areSeeds && chosen.length > 0) {
  process.exitCode = (await compareNames(realUrl, chosen.map(Number), console.log)) === 0 ? 0 : 1;
} else if (peer === "documents" && realUrl !== undefined && areSeeds) {
  const different = await compareDocuments(realUrl, chosen.map(Number), values.record, console.log);
  process.exitCode = different === 0 ? 0 : 1;
} else if (
  peer !== "opensearch" ||
  unknown.length > 0 ||
  (values.record && realUrl === undefined)
) {
  console.error(usage);
  process.exitCode = 64;
} else {
  const cluster = await startComparedCluster();
  try {
    let different = 0;
    for (const topic of chosen.length > 0 ? chosen : topics()) {
      different += await compareTopic(topic, cluster.url);
    }
    process.exitCode = different === 0 ? 0 : 1;
  } finally {
    await cluster.close();
  }
}

/** Returns the exit status. The stories expect the cluster of the specification's own tests. */
async function checkStories(copy: string): Promise<number> {
  const problem = problemOfCopy(copy);
  if (problem !== undefined) {
    console.error(problem);
    return 64;
  }
  const cluster = await startComparedCluster(1, ["--cluster-name", "docker-cluster"]);
  try {
    const { counts, failures } = await runStories(copy, cluster.url);
    for (const line of failures) console.log(line);
    console.log(counts);
    return failures.length === 0 ? 0 : 1;
  } finally {
    await cluster.close();
  }
}

/** Returns the number of responses that differ and are not marked. */
async function compareTopic(topic: string, ourUrl: string): Promise<number> {
  const requests = requestsOf(topic);
  const expected = realUrl === undefined ? recordedResponses(topic, requests) : [];
  const recorded: Recorded[] = [];
  let different = 0;
  for (const [position, request] of requests.entries()) {
    const real =
      realUrl === undefined
        ? expected[position]
        : withoutDates(await send(realUrl, request), Date.now());
    if (real === undefined) continue;
    recorded.push({ title: titleOf(request), response: real });
    const rows = await differencesAt(ourUrl, request, real);
    if (rows.length === 0 || request.differs !== undefined) continue;
    different += 1;
    console.log([titleOf(request).slice(0, 200), ...rows.slice(0, 15)].join("\n  "));
  }
  if (values.record) record(topic, recorded);
  const marked = requests.filter(({ differs }) => differs !== undefined).length;
  const alike = requests.length - marked - different;
  console.log(
    `${topic}: ${String(alike)} alike, ${String(different)} different, ${String(marked)} marked`,
  );
  return different;
}
