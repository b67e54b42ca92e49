// Original file: proto/allocation.proto

import type { AllocationDecision as _quidditch_master_AllocationDecision, AllocationDecision__Output as _quidditch_master_AllocationDecision__Output } from '../../quidditch/master/AllocationDecision.js';
import type { ShardName as _quidditch_master_ShardName, ShardName__Output as _quidditch_master_ShardName__Output } from '../../quidditch/master/ShardName.js';

export interface RerouteAnswer {
  'is_accepted'?: (boolean);
  'text'?: (string);
  'decisions'?: (_quidditch_master_AllocationDecision)[];
  'shard'?: (_quidditch_master_ShardName | null);
  'from_node'?: (string);
  'to_node'?: (string);
}

export interface RerouteAnswer__Output {
  'is_accepted': (boolean);
  'text': (string);
  'decisions': (_quidditch_master_AllocationDecision__Output)[];
  'shard': (_quidditch_master_ShardName__Output | null);
  'from_node': (string);
  'to_node': (string);
}
