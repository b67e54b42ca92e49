// Original file: proto/allocation.proto

import type { NodeIntentKind as _quidditch_master_NodeIntentKind, NodeIntentKind__Output as _quidditch_master_NodeIntentKind__Output } from '../../quidditch/master/NodeIntentKind.js';
import type { Long } from '@grpc/proto-loader';

export interface SetNodeIntentRequest {
  'node_id'?: (string);
  'kind'?: (_quidditch_master_NodeIntentKind);
  'replacement_id'?: (string);
  'owner'?: (string);
  'reason'?: (string);
  'expires_in_ms'?: (number | string | Long);
  'replaces_reason'?: (string);
  '_replaces_reason'?: "replaces_reason";
}

export interface SetNodeIntentRequest__Output {
  'node_id': (string);
  'kind': (_quidditch_master_NodeIntentKind__Output);
  'replacement_id': (string);
  'owner': (string);
  'reason': (string);
  'expires_in_ms': (number);
  'replaces_reason'?: (string);
  '_replaces_reason'?: "replaces_reason";
}
