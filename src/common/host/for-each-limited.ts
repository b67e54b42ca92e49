/** Runs `run` for all items, for at most `countMax` of them at the same time. */
export async function forEachLimited<Item>(
  items: Iterable<Item>,
  countMax: number,
  run: (item: Item) => Promise<void>,
): Promise<void> {
  const all = [...items];
  const remaining = all.values();
  const work = async (): Promise<void> => {
    for (const item of remaining) await run(item);
  };
  await Promise.all(Array.from({ length: Math.min(countMax, all.length) }, work));
}
