// Original file: proto/allocation.proto

import type { NodeIntentKind as _quidditch_master_NodeIntentKind, NodeIntentKind__Output as _quidditch_master_NodeIntentKind__Output } from '../../quidditch/master/NodeIntentKind.js';
import type { Long } from '@grpc/proto-loader';

export interface NodeIntent {
  'node_id'?: (string);
  'kind'?: (_quidditch_master_NodeIntentKind);
  'replacement_id'?: (string);
  'owner'?: (string);
  'reason'?: (string);
  'since_ms'?: (number | string | Long);
  'expires_at_ms'?: (number | string | Long);
  'copies_at_start'?: (number | string | Long);
  'bytes_at_start'?: (number | string | Long);
  '_copies_at_start'?: "copies_at_start";
  '_bytes_at_start'?: "bytes_at_start";
}

export interface NodeIntent__Output {
  'node_id': (string);
  'kind': (_quidditch_master_NodeIntentKind__Output);
  'replacement_id': (string);
  'owner': (string);
  'reason': (string);
  'since_ms': (number);
  'expires_at_ms': (number);
  'copies_at_start'?: (number);
  'bytes_at_start'?: (number);
  '_copies_at_start'?: "copies_at_start";
  '_bytes_at_start'?: "bytes_at_start";
}
