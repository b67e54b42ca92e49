// Original file: proto/allocation.proto

import type { NodeIntentKind as _quidditch_master_NodeIntentKind, NodeIntentKind__Output as _quidditch_master_NodeIntentKind__Output } from '../../quidditch/master/NodeIntentKind.js';

export interface ClearNodeIntentRequest {
  'node_id'?: (string);
  'kind'?: (_quidditch_master_NodeIntentKind);
}

export interface ClearNodeIntentRequest__Output {
  'node_id': (string);
  'kind': (_quidditch_master_NodeIntentKind__Output);
}
