// Original file: proto/lifecycle.proto

import type { LifecycleFailure as _quidditch_master_LifecycleFailure, LifecycleFailure__Output as _quidditch_master_LifecycleFailure__Output } from '../../quidditch/master/LifecycleFailure.js';

export interface UpdateIndexLifecycleResponse {
  'updated_indices'?: (number);
  'failures'?: (_quidditch_master_LifecycleFailure)[];
  'warnings'?: (string)[];
}

export interface UpdateIndexLifecycleResponse__Output {
  'updated_indices': (number);
  'failures': (_quidditch_master_LifecycleFailure__Output)[];
  'warnings': (string)[];
}
