/** Ends the wait for a leader that has been replaced, because a silent leader never responds. */
import type { ControlPlane } from "../cluster/control-plane.js";

export const leaderReplaced: unique symbol = Symbol("leader replaced");

/**
 * Waits for a response from the leader at `address`, or until another master is known to lead. A
 * time without any leader does not end the wait, because the same leader may return.
 */
export async function unlessReplaced<Response>(
  controlPlane: Pick<ControlPlane, "onLeaderChange">,
  address: string,
  response: Promise<Response>,
): Promise<Response | typeof leaderReplaced> {
  const replaced = Promise.withResolvers<typeof leaderReplaced>();
  const subscription = controlPlane.onLeaderChange(({ grpcAddress }) => {
    if (grpcAddress !== "" && grpcAddress !== address) replaced.resolve(leaderReplaced);
  });
  try {
    return await Promise.race([response, replaced.promise]);
  } finally {
    subscription.close();
  }
}
