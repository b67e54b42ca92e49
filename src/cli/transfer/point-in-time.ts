/** Opens and closes a point in time on quidditch-node. */
import { pointInTimeMinutes } from "./limits.js";
import { pathOf, type RestClient, unlessStatus } from "./rest-client.js";

export const keepAlive: string = `${pointInTimeMinutes}m`;

/** Returns undefined for an index in disk format 1, and for a node of release 0.6. */
export async function openPointInTime(
  client: RestClient,
  index: string,
): Promise<string | undefined> {
  const route = `POST ${pathOf(index)}/_search/point_in_time?keep_alive=${keepAlive}`;
  const opened = await unlessStatus([400, 404, 405, 501], client.call<{ pit_id: string }>(route));
  return opened?.pit_id;
}

/** Ignores errors, because a point in time also expires. */
export async function closePointInTime(client: RestClient, id: string | undefined): Promise<void> {
  if (id === undefined) return;
  await client.send("DELETE /_search/point_in_time", { pit_id: [id] }).catch(() => undefined);
}
