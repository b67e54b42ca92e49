// Original file: proto/allocation.proto

import type { PlanStep as _quidditch_master_PlanStep, PlanStep__Output as _quidditch_master_PlanStep__Output } from '../../quidditch/master/PlanStep.js';
import type { PlanRound as _quidditch_master_PlanRound, PlanRound__Output as _quidditch_master_PlanRound__Output } from '../../quidditch/master/PlanRound.js';
import type { PlannedNode as _quidditch_master_PlannedNode, PlannedNode__Output as _quidditch_master_PlannedNode__Output } from '../../quidditch/master/PlannedNode.js';
import type { PlannedUnassigned as _quidditch_master_PlannedUnassigned, PlannedUnassigned__Output as _quidditch_master_PlannedUnassigned__Output } from '../../quidditch/master/PlannedUnassigned.js';
import type { LastingChange as _quidditch_master_LastingChange, LastingChange__Output as _quidditch_master_LastingChange__Output } from '../../quidditch/master/LastingChange.js';
import type { Long } from '@grpc/proto-loader';

export interface AllocationPlan {
  'plan_id'?: (string);
  'cluster_version'?: (number | string | Long);
  'steps'?: (_quidditch_master_PlanStep)[];
  'steps_omitted_count'?: (number | string | Long);
  'rounds'?: (_quidditch_master_PlanRound)[];
  'bytes_total'?: (number | string | Long);
  'nodes'?: (_quidditch_master_PlannedNode)[];
  'unassigned'?: (_quidditch_master_PlannedUnassigned)[];
  'unassigned_count'?: (number | string | Long);
  'imbalance_before'?: (number | string);
  'imbalance_after'?: (number | string);
  'is_complete'?: (boolean);
  'can_be_applied'?: (boolean);
  'changes'?: (_quidditch_master_LastingChange)[];
  'unusable_shards_count'?: (number | string | Long);
  'lost_deleted_shards_count'?: (number | string | Long);
}

export interface AllocationPlan__Output {
  'plan_id': (string);
  'cluster_version': (number);
  'steps': (_quidditch_master_PlanStep__Output)[];
  'steps_omitted_count': (number);
  'rounds': (_quidditch_master_PlanRound__Output)[];
  'bytes_total': (number);
  'nodes': (_quidditch_master_PlannedNode__Output)[];
  'unassigned': (_quidditch_master_PlannedUnassigned__Output)[];
  'unassigned_count': (number);
  'imbalance_before': (number);
  'imbalance_after': (number);
  'is_complete': (boolean);
  'can_be_applied': (boolean);
  'changes': (_quidditch_master_LastingChange__Output)[];
  'unusable_shards_count': (number);
  'lost_deleted_shards_count': (number);
}
