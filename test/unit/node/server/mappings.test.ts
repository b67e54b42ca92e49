import { setImmediate } from "node:timers/promises";
import { expect, it } from "vitest";

import { messages } from "../../../../src/common/net/protocol/load.js";
import { ClusterView } from "../../../../src/node/library/routing/cluster-view.js";
import { Mappings } from "../../../../src/node/server/cluster/mappings.js";

it("a data node serves the latest cached index mapping while masters are down", async () => {
  const view = new ClusterView();
  const fetched: string[] = [];
  let version = 0;
  let isUp = true;
  const call = (_method: string, { index_name: name }: { index_name: string }): Promise<object> => {
    fetched.push(name);
    if (!isUp) return Promise.reject(new Error("the master is down"));
    const json = JSON.stringify({ _meta: { version } });
    return Promise.resolve({ metadata: { index_uuid: name, version }, mapping_json: json });
  };
  const masters = { tryEach: (use: (link: object) => Promise<string>) => use({ call }) };
  const copies = { ofIndex: () => [], storedIndex: () => Promise.resolve(undefined) };
  const mappings = new Mappings({ view, masters, copies } as never);
  const changeIndices = (): void => {
    version += 1;
    const indices = ["used", "other"].map((id) => ({ index_name: id, index_uuid: id, version }));
    const { serialize, deserialize } = messages.ClusterStateChange;
    view.apply([deserialize(serialize({ indices }))], false);
  };
  const index = { name: "used", uuid: "used" };
  changeIndices();
  await mappings.of(index);
  changeIndices();
  await setImmediate();
  isUp = false;
  expect(await mappings.of(index)).toMatchObject({ mapping: { _meta: { version: 2 } } });
  expect(fetched).toEqual(["used", "used"]);
});

it("a data node takes the mapping of a new index from its copy while masters are down", async () => {
  const view = new ClusterView();
  const { serialize, deserialize } = messages.ClusterStateChange;
  const indices = [{ index_name: "new", index_uuid: "u", version: 4 }];
  view.apply([deserialize(serialize({ indices }))], false);
  const masters = { tryEach: () => Promise.reject(new Error("the master is down")) };
  const stored = { version: 4, mapping_json: '{"_meta":{"from":"copy"}}' };
  const copies = { ofIndex: () => [], storedIndex: () => Promise.resolve(stored) };
  const mappings = new Mappings({ view, masters, copies } as never);
  expect(await mappings.of({ name: "new", uuid: "u" })).toMatchObject({
    mapping: { _meta: { from: "copy" } },
  });
});

it("a copy gets its mapping before it learns the new name of its index", async () => {
  const view = new ClusterView();
  const { serialize, deserialize } = messages.ClusterStateChange;
  const indices = [
    { index_name: "former", index_uuid: "successor", version: 4, disk_format: 1 },
    { index_name: "renamed", index_uuid: "u", version: 4, disk_format: 2 },
  ];
  view.apply([deserialize(serialize({ indices }))], false);
  const copies = { storedIndex: () => Promise.resolve({ version: 4, mapping_json: "{}" }) };
  let barriersCount = 0;
  const barrier = { onThisNode: () => Promise.resolve(barriersCount++) };
  const mappings = new Mappings({ view, copies, barrier } as never);
  for (const name of ["former", "unused"])
    expect(await mappings.of({ name, uuid: "u" })).toMatchObject({ format: 2 });
  expect(barriersCount).toBe(0);
  await expect(mappings.of({ name: "renamed", uuid: "deleted" })).rejects.toThrow(
    "index [renamed] is not in the cluster state",
  );
});

it.each([1, 2])(
  "a copy of a new index waits once for its format, which the masters have as %i",
  async (format) => {
    const view = new ClusterView();
    const change = (given: number): void => {
      const { serialize, deserialize } = messages.ClusterStateChange;
      const indices = [{ index_name: "new", index_uuid: "u", version: 4, disk_format: given }];
      view.apply([deserialize(serialize({ indices }))], false);
    };
    let barriersCount = 0;
    const onThisNode = async (): Promise<void> => {
      barriersCount += 1;
      await setImmediate();
      if (format > 1) change(format);
    };
    const copies = {
      ofIndex: () => [{ record: { indexFormat: 2 } }],
      storedIndex: () => Promise.resolve({ version: 4, mapping_json: "{}" }),
    };
    const mappings = new Mappings({ view, copies, barrier: { onThisNode } } as never);
    const formatOf = async (): Promise<number> =>
      (await mappings.of({ name: "new", uuid: "u" })).format;
    change(1);
    expect([await formatOf(), await formatOf(), barriersCount]).toEqual([format, format, 1]);
    change(2);
    expect(await formatOf()).toBe(2);
  },
);
