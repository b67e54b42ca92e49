// Original file: proto/replication.proto

import type { Long } from '@grpc/proto-loader';

export interface Operation {
  'action'?: (string);
  'id'?: (string);
  'source'?: (Buffer | Uint8Array | string);
  'if_sequence'?: (number | string | Long);
  'if_term'?: (number | string | Long);
  'has_new_id'?: (boolean);
  'version'?: (number | string | Long);
  '_if_sequence'?: "if_sequence";
  '_if_term'?: "if_term";
  '_has_new_id'?: "has_new_id";
  '_version'?: "version";
}

export interface Operation__Output {
  'action': (string);
  'id': (string);
  'source': (Buffer);
  'if_sequence'?: (number);
  'if_term'?: (number);
  'has_new_id'?: (boolean);
  'version'?: (number);
  '_if_sequence'?: "if_sequence";
  '_if_term'?: "if_term";
  '_has_new_id'?: "has_new_id";
  '_version'?: "version";
}
