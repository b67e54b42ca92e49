/** A client that reads a scroll through changing nodes, and repeats lost and failed pages. */
import { noFilter } from "../../../../src/common/rest/index-expressions.js";
import type { Random } from "../../../../src/common/base/random.js";
import { RestError } from "../../../../src/common/rest/errors.js";
import type { ChangeDeps } from "../../../../src/node/server/changes/query-change.js";
import { itemError } from "../../../../src/node/server/requests/errors.js";
import { ReadAhead } from "../../../../src/node/server/scrolls/read-ahead.js";
import { firstPage, nextPage } from "../../../../src/node/server/scrolls/stored-scroll.js";
import { chance, exponential, pick } from "../../seeded.js";
import { idsIn } from "../clients.js";
import { viewOf } from "./coordinator.js";
import { Moment, type QueryScene } from "./moment.js";

const reader = { owner: "reader", keepAliveMs: 20_000, hold: (): void => undefined };

/** Returns false if the scroll has failed. */
export async function runScroll(
  context: QueryScene,
  coordinators: readonly ChangeDeps[],
  random: Random,
): Promise<boolean> {
  const { scene, history } = context;
  const moment = new Moment(context);
  const sort = pick(random, [[], ["_doc"]]);
  const request = { size: pick(random, [3, 8, 100]), sort, includesSources: true };
  const indices = [{ index: viewOf(scene.index), filter: noFilter }];
  const options = { ...reader, request, format: undefined };
  const nodes = coordinators.map((one) => ({
    ...one,
    readAhead: new ReadAhead(scene.cluster.clock, one.budget),
  }));
  let page = await firstPage(pick(random, coordinators), indices, options).catch(itemError);
  for (let pagesCount = 1, hitsCount = 0; !(page instanceof RestError); pagesCount += 1) {
    const { id, found } = page;
    moment.add(found.hits);
    hitsCount += found.hits.length;
    scene.findings.expect(hitsCount === moment.hits.size, "scroll", () => "a hit is repeated");
    if (found.hits.length === 0) {
      const text = (): string => `it ends after ${hitsCount} of ${found.total} hits`;
      scene.findings.expect(hitsCount === found.total, "scroll", text);
      moment.complete(idsIn(history));
      return true;
    }
    await scene.wait(exponential(random, 200));
    const next = (): Promise<typeof page> =>
      nextPage<undefined>(pick(random, nodes), id, reader).catch(itemError);
    page = await next();
    // The first ID always gives the next page.
    if (pagesCount === 1 || !chance(random, page instanceof RestError ? 1 : 0.1)) continue;
    scene.coverage.count("scroll: page repeated");
    page = await next();
  }
  scene.note(`scroll: ${page.message}`);
  return false;
}
