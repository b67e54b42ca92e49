// Original file: proto/allocation.proto

import type { NodeIntent as _quidditch_master_NodeIntent, NodeIntent__Output as _quidditch_master_NodeIntent__Output } from '../../quidditch/master/NodeIntent.js';
import type { Long } from '@grpc/proto-loader';

export interface ClearNodeIntentResponse {
  'cluster_version'?: (number | string | Long);
  'cleared'?: (_quidditch_master_NodeIntent)[];
}

export interface ClearNodeIntentResponse__Output {
  'cluster_version': (number);
  'cleared': (_quidditch_master_NodeIntent__Output)[];
}
