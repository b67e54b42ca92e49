// Original file: proto/allocation.proto

import type { NodeIntent as _quidditch_master_NodeIntent, NodeIntent__Output as _quidditch_master_NodeIntent__Output } from '../../quidditch/master/NodeIntent.js';
import type { Long } from '@grpc/proto-loader';

export interface SetNodeIntentResponse {
  'intent'?: (_quidditch_master_NodeIntent | null);
  'cluster_version'?: (number | string | Long);
  'is_registered'?: (boolean);
}

export interface SetNodeIntentResponse__Output {
  'intent': (_quidditch_master_NodeIntent__Output | null);
  'cluster_version': (number);
  'is_registered': (boolean);
}
