// Original file: proto/lifecycle.proto

import type { LifecyclePolicyInfo as _quidditch_master_LifecyclePolicyInfo, LifecyclePolicyInfo__Output as _quidditch_master_LifecyclePolicyInfo__Output } from '../../quidditch/master/LifecyclePolicyInfo.js';

export interface PutLifecyclePolicyResponse {
  'policy'?: (_quidditch_master_LifecyclePolicyInfo | null);
  'is_new'?: (boolean);
  'warnings'?: (string)[];
}

export interface PutLifecyclePolicyResponse__Output {
  'policy': (_quidditch_master_LifecyclePolicyInfo__Output | null);
  'is_new': (boolean);
  'warnings': (string)[];
}
