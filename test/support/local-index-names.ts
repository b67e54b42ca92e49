/** Reads the sorted index names from the local state of one real master. */

import { client } from "./masters.js";

export async function localIndexNames(i: number): Promise<string[]> {
  const state = await client(i).state("CONSISTENCY_LOCAL");
  return state.indices.map((index) => index.index_name).sort();
}
