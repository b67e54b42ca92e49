// Original file: proto/allocation.proto

import type { Hypothetical as _quidditch_master_Hypothetical, Hypothetical__Output as _quidditch_master_Hypothetical__Output } from '../../quidditch/master/Hypothetical.js';

export interface PlanAllocationRequest {
  'hypothetical'?: (_quidditch_master_Hypothetical | null);
}

export interface PlanAllocationRequest__Output {
  'hypothetical': (_quidditch_master_Hypothetical__Output | null);
}
