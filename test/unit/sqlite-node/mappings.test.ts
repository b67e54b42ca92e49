import { expect, it } from "vitest";

import { messages } from "../../../src/net/protocol/load.js";
import { ClusterView } from "../../../src/node-library/routing/cluster-view.js";
import { Mappings } from "../../../src/sqlite-node/cluster/mappings.js";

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
  const mappings = new Mappings({ view, masters } as never);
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
  isUp = false;
  expect(await mappings.of(index)).toMatchObject({ _meta: { version: 2 } });
  expect(fetched).toEqual(["used", "used"]);
});
