/** `npm run compare -- names`: compares the documents that index expressions select. */
import { diceOf } from "../../../support/node/dice.js";
import { ProcessCluster } from "../../../support/process-cluster.js";
import { RemoteWorld } from "./remote-world.js";
import { type Case, caseOf, type World, worldOf } from "./world.js";

const casesPerSeedCount = 300;

/** Returns the number of differences that the README does not list. */
export async function compareNames(
  realUrl: string,
  seeds: readonly number[],
  print: (line: string) => void,
): Promise<number> {
  const cluster = await ProcessCluster.start(1, 1);
  const counts = new Map<string, number>();
  try {
    for (const seed of seeds) {
      const dice = diceOf(seed);
      const world = worldOf(dice);
      const urls = [realUrl, ...cluster.nodes.map(({ url }) => url)];
      const sides = urls.map((url) => new RemoteWorld(url, world));
      await Promise.all(sides.map((side) => side.create()));
      for (let count = 0; count < casesPerSeedCount; count++) {
        const given = caseOf(world, dice);
        const [real, ours] = await Promise.all(sides.map((side) => side.search(given)));
        const kind = kindOf(world, given, real, ours);
        counts.set(kind, (counts.get(kind) ?? 0) + 1);
        if (kind === "different") print(JSON.stringify({ seed, ...given, real, ours }));
      }
      await Promise.all(sides.map((side) => side.remove()));
    }
  } finally {
    await cluster.close();
  }
  for (const [kind, count] of counts) print(`${kind}: ${count}`);
  return counts.get("different") ?? 0;
}

type Found = readonly string[] | undefined;

/** Each intended difference selects fewer documents than OpenSearch. */
function kindOf(
  world: World,
  { expression, skipsMissing }: Case,
  real: Found,
  ours: Found,
): string {
  if (real?.join() === ours?.join()) return "alike";
  const parts = expression.split(",");
  if (ours === undefined) return parts.includes("-") ? "empty exclusion" : "different";
  if (real === undefined || ours.some((id) => !real.includes(id))) return "different";
  const firstAt = parts.findIndex((part) => part.startsWith("-"));
  if (firstAt < 0) return "different";
  if (skipsMissing && !parts.slice(0, firstAt).join().includes("*"))
    return "exclusion without a pattern";
  const excluded = parts.filter((part) => part.startsWith("-")).map((part) => part.slice(1));
  const isExcluded = (name: string): boolean =>
    excluded.some((one) => new RegExp(`^${one.replaceAll("*", ".*")}$`).test(name));
  const places = real.filter((id) => !ours.includes(id)).map((id) => id.split("/")[0] ?? "");
  if (places.every(isExcluded)) return "excluded index or stream";
  const hasExcludedAlias = (place: string): boolean =>
    world.aliases.some(({ name, index }) => index === place && isExcluded(name));
  const isIntended = places.every((place) => isExcluded(place) || hasExcludedAlias(place));
  return isIntended ? "excluded alias" : "different";
}
