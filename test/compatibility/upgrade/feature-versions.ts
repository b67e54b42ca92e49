/** Reads the feature versions of a cluster of any release. */
import type { Upgrade__Output as Upgrade } from "../../../src/common/generated/quidditch/master/Upgrade.js";
import { runAdmin } from "../../support/admin-program.js";

export interface FeatureVersions {
  readonly current: number;
  /** Highest version that a member supports. */
  readonly newest: number;
}

export async function featureVersionsOf(addresses: readonly string[]): Promise<FeatureVersions> {
  const endpoints = addresses.flatMap((address) => ["--endpoint", address]);
  const { stdout } = await runAdmin("member", "list", "--json", ...endpoints);
  const { upgrade } = JSON.parse(stdout) as { readonly upgrade?: Partial<Upgrade> };
  // The first release reports no feature versions.
  return {
    current: upgrade?.feature_version ?? 1,
    newest: upgrade?.newest_feature_version ?? Infinity,
  };
}
