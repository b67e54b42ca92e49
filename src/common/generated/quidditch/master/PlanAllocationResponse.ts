// Original file: proto/allocation.proto

import type { AllocationPlan as _quidditch_master_AllocationPlan, AllocationPlan__Output as _quidditch_master_AllocationPlan__Output } from '../../quidditch/master/AllocationPlan.js';

export interface PlanAllocationResponse {
  'plan'?: (_quidditch_master_AllocationPlan | null);
}

export interface PlanAllocationResponse__Output {
  'plan': (_quidditch_master_AllocationPlan__Output | null);
}
