// Original file: proto/allocation.proto

import type { CopyExplanation as _quidditch_master_CopyExplanation, CopyExplanation__Output as _quidditch_master_CopyExplanation__Output } from '../../quidditch/master/CopyExplanation.js';
import type { AllocationAdvice as _quidditch_master_AllocationAdvice, AllocationAdvice__Output as _quidditch_master_AllocationAdvice__Output } from '../../quidditch/master/AllocationAdvice.js';
import type { UnservedCopy as _quidditch_master_UnservedCopy, UnservedCopy__Output as _quidditch_master_UnservedCopy__Output } from '../../quidditch/master/UnservedCopy.js';
import type { Long } from '@grpc/proto-loader';

export interface ExplainShardResponse {
  'index_name'?: (string);
  'index_uuid'?: (string);
  'shard_id'?: (number);
  'primary_term'?: (number | string | Long);
  'in_sync'?: (string)[];
  'primary_node'?: (string);
  'copies'?: (_quidditch_master_CopyExplanation)[];
  'advice'?: (_quidditch_master_AllocationAdvice | null);
  'cluster_version'?: (number | string | Long);
  'unserved'?: (_quidditch_master_UnservedCopy)[];
}

export interface ExplainShardResponse__Output {
  'index_name': (string);
  'index_uuid': (string);
  'shard_id': (number);
  'primary_term': (number);
  'in_sync': (string)[];
  'primary_node': (string);
  'copies': (_quidditch_master_CopyExplanation__Output)[];
  'advice': (_quidditch_master_AllocationAdvice__Output | null);
  'cluster_version': (number);
  'unserved': (_quidditch_master_UnservedCopy__Output)[];
}
