// Original file: proto/admin.proto

import type { UpgradeObstacle as _quidditch_master_UpgradeObstacle, UpgradeObstacle__Output as _quidditch_master_UpgradeObstacle__Output } from '../../quidditch/master/UpgradeObstacle.js';

export interface Upgrade {
  'feature_version'?: (number);
  'newest_feature_version'?: (number);
  'can_finish'?: (boolean);
  'waits_for'?: (_quidditch_master_UpgradeObstacle)[];
}

export interface Upgrade__Output {
  'feature_version': (number);
  'newest_feature_version': (number);
  'can_finish': (boolean);
  'waits_for': (_quidditch_master_UpgradeObstacle__Output)[];
}
