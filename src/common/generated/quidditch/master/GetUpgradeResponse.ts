// Original file: proto/admin.proto

import type { Upgrade as _quidditch_master_Upgrade, Upgrade__Output as _quidditch_master_Upgrade__Output } from '../../quidditch/master/Upgrade.js';

export interface GetUpgradeResponse {
  'upgrade'?: (_quidditch_master_Upgrade | null);
}

export interface GetUpgradeResponse__Output {
  'upgrade': (_quidditch_master_Upgrade__Output | null);
}
