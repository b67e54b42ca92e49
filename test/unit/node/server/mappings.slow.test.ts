/** The fields that a mapping may lack while the masters fail. */
import { expect, it } from "vitest";

import { messages } from "../../../../src/common/net/protocol/load.js";
import { ClusterView } from "../../../../src/node/library/routing/cluster-view.js";
import { Mappings } from "../../../../src/node/server/cluster/mappings.js";

it.each([
  ["cached", "fail"],
  ["cached", "hang"],
  ["stored", "fail"],
  ["stored", "hang"],
])("a %s mapping may lack only guessed fields while masters %s", async (place, fault) => {
  const view = new ClusterView();
  const change = (version: number, declared: number): void => {
    const { serialize, deserialize } = messages.ClusterStateChange;
    const indices = [{ index_name: "logs", index_uuid: "u", version, declared_version: declared }];
    view.apply([deserialize(serialize({ indices }))], false);
  };
  const fail = (): Promise<never> => Promise.reject(new Error("the master is down"));
  const masters = { tryEach: fault === "fail" ? fail : () => Promise.withResolvers().promise };
  const records = [{ version: 4, mapping_json: '{"dynamic":true}' }];
  const storedIndex = (_: string, versionMin: number): Promise<object | undefined> =>
    Promise.resolve(records.find(({ version }) => version >= versionMin));
  const mappings = new Mappings({
    view,
    masters,
    copies: { ofIndex: () => [], storedIndex },
  } as never);
  const index = { name: "logs", uuid: "u" };
  change(4, 3);
  if (place === "cached") await mappings.of(index).then(() => records.pop());
  change(6, 3);
  expect((await mappings.of(index)).mapping).toEqual({ dynamic: true });
  masters.tryEach = fail;
  change(8, 7);
  await expect(mappings.of(index)).rejects.toThrow("no master has sent the mapping");
});
