// Original file: proto/allocation.proto

import type { AllocationDecision as _quidditch_master_AllocationDecision, AllocationDecision__Output as _quidditch_master_AllocationDecision__Output } from '../../quidditch/master/AllocationDecision.js';

export interface PlannedUnassigned {
  'index_name'?: (string);
  'shard_id'?: (number);
  'slot'?: (number);
  'is_primary'?: (boolean);
  'why'?: (_quidditch_master_AllocationDecision | null);
}

export interface PlannedUnassigned__Output {
  'index_name': (string);
  'shard_id': (number);
  'slot': (number);
  'is_primary': (boolean);
  'why': (_quidditch_master_AllocationDecision__Output | null);
}
