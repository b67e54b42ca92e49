// Original file: proto/allocation.proto

import type { _quidditch_master_ShardAllocation_ShardState, _quidditch_master_ShardAllocation_ShardState__Output } from '../../quidditch/master/ShardAllocation.js';
import type { WaitingCopy as _quidditch_master_WaitingCopy, WaitingCopy__Output as _quidditch_master_WaitingCopy__Output } from '../../quidditch/master/WaitingCopy.js';
import type { AllocationDecision as _quidditch_master_AllocationDecision, AllocationDecision__Output as _quidditch_master_AllocationDecision__Output } from '../../quidditch/master/AllocationDecision.js';
import type { NextStep as _quidditch_master_NextStep, NextStep__Output as _quidditch_master_NextStep__Output } from '../../quidditch/master/NextStep.js';
import type { NodeExplanation as _quidditch_master_NodeExplanation, NodeExplanation__Output as _quidditch_master_NodeExplanation__Output } from '../../quidditch/master/NodeExplanation.js';
import type { Long } from '@grpc/proto-loader';

export interface CopyExplanation {
  'slot'?: (number);
  'is_primary'?: (boolean);
  'state'?: (_quidditch_master_ShardAllocation_ShardState);
  'node_id'?: (string);
  'allocation_id'?: (string);
  'is_in_sync'?: (boolean);
  'waiting'?: (_quidditch_master_WaitingCopy | null);
  'anywhere'?: (_quidditch_master_AllocationDecision | null);
  'remain'?: (_quidditch_master_AllocationDecision | null);
  'next'?: (_quidditch_master_NextStep | null);
  'nodes'?: (_quidditch_master_NodeExplanation)[];
  'nodes_omitted_count'?: (number | string | Long);
}

export interface CopyExplanation__Output {
  'slot': (number);
  'is_primary': (boolean);
  'state': (_quidditch_master_ShardAllocation_ShardState__Output);
  'node_id': (string);
  'allocation_id': (string);
  'is_in_sync': (boolean);
  'waiting': (_quidditch_master_WaitingCopy__Output | null);
  'anywhere': (_quidditch_master_AllocationDecision__Output | null);
  'remain': (_quidditch_master_AllocationDecision__Output | null);
  'next': (_quidditch_master_NextStep__Output | null);
  'nodes': (_quidditch_master_NodeExplanation__Output)[];
  'nodes_omitted_count': (number);
}
