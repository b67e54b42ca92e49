// Original file: proto/lifecycle.proto

import type { LifecycleStepInfo as _quidditch_master_LifecycleStepInfo, LifecycleStepInfo__Output as _quidditch_master_LifecycleStepInfo__Output } from '../../quidditch/master/LifecycleStepInfo.js';
import type { LifecycleTransitionInfo as _quidditch_master_LifecycleTransitionInfo, LifecycleTransitionInfo__Output as _quidditch_master_LifecycleTransitionInfo__Output } from '../../quidditch/master/LifecycleTransitionInfo.js';
import type { Long } from '@grpc/proto-loader';

export interface IndexLifecycleInfo {
  'index_name'?: (string);
  'index_uuid'?: (string);
  'stream'?: (string);
  'created_at_ms'?: (number | string | Long);
  'rolled_over_at_ms'?: (number | string | Long);
  'status'?: (string);
  'policy'?: (string);
  'policy_version'?: (number | string | Long);
  'state'?: (string);
  'state_entered_at_ms'?: (number | string | Long);
  'action'?: (string);
  'action_position'?: (number);
  'message'?: (string);
  'remedy'?: (string);
  'wait_until_ms'?: (number | string | Long);
  'snapshot'?: (string);
  'timeline'?: (_quidditch_master_LifecycleStepInfo)[];
  'final_wait'?: (string);
  'transitions'?: (_quidditch_master_LifecycleTransitionInfo)[];
}

export interface IndexLifecycleInfo__Output {
  'index_name': (string);
  'index_uuid': (string);
  'stream': (string);
  'created_at_ms': (number);
  'rolled_over_at_ms': (number);
  'status': (string);
  'policy': (string);
  'policy_version': (number);
  'state': (string);
  'state_entered_at_ms': (number);
  'action': (string);
  'action_position': (number);
  'message': (string);
  'remedy': (string);
  'wait_until_ms': (number);
  'snapshot': (string);
  'timeline': (_quidditch_master_LifecycleStepInfo__Output)[];
  'final_wait': (string);
  'transitions': (_quidditch_master_LifecycleTransitionInfo__Output)[];
}
