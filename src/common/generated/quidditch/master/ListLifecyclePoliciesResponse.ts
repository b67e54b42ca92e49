// Original file: proto/lifecycle.proto

import type { LifecyclePolicyInfo as _quidditch_master_LifecyclePolicyInfo, LifecyclePolicyInfo__Output as _quidditch_master_LifecyclePolicyInfo__Output } from '../../quidditch/master/LifecyclePolicyInfo.js';

export interface ListLifecyclePoliciesResponse {
  'policies'?: (_quidditch_master_LifecyclePolicyInfo)[];
}

export interface ListLifecyclePoliciesResponse__Output {
  'policies': (_quidditch_master_LifecyclePolicyInfo__Output)[];
}
