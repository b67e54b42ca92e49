// Original file: proto/allocation.proto

import type { NodeIntentStatus as _quidditch_master_NodeIntentStatus, NodeIntentStatus__Output as _quidditch_master_NodeIntentStatus__Output } from '../../quidditch/master/NodeIntentStatus.js';
import type { Long } from '@grpc/proto-loader';

export interface ListNodeIntentsResponse {
  'intents'?: (_quidditch_master_NodeIntentStatus)[];
  'cluster_version'?: (number | string | Long);
}

export interface ListNodeIntentsResponse__Output {
  'intents': (_quidditch_master_NodeIntentStatus__Output)[];
  'cluster_version': (number);
}
