// Original file: proto/allocation.proto

import type { AllocationDecision as _quidditch_master_AllocationDecision, AllocationDecision__Output as _quidditch_master_AllocationDecision__Output } from '../../quidditch/master/AllocationDecision.js';
import type { NodeWeights as _quidditch_master_NodeWeights, NodeWeights__Output as _quidditch_master_NodeWeights__Output } from '../../quidditch/master/NodeWeights.js';

export interface NodeExplanation {
  'node_id'?: (string);
  'decision'?: (_quidditch_master_AllocationDecision | null);
  'answers'?: (_quidditch_master_AllocationDecision)[];
  'weights'?: (_quidditch_master_NodeWeights | null);
}

export interface NodeExplanation__Output {
  'node_id': (string);
  'decision': (_quidditch_master_AllocationDecision__Output | null);
  'answers': (_quidditch_master_AllocationDecision__Output)[];
  'weights': (_quidditch_master_NodeWeights__Output | null);
}
