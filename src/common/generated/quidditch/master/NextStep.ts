// Original file: proto/allocation.proto

import type { AllocationDecision as _quidditch_master_AllocationDecision, AllocationDecision__Output as _quidditch_master_AllocationDecision__Output } from '../../quidditch/master/AllocationDecision.js';

export interface NextStep {
  'kind'?: (string);
  'node_id'?: (string);
  'cause'?: (string);
  'why'?: (_quidditch_master_AllocationDecision | null);
}

export interface NextStep__Output {
  'kind': (string);
  'node_id': (string);
  'cause': (string);
  'why': (_quidditch_master_AllocationDecision__Output | null);
}
