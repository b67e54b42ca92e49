// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface MoveClusterResponse {
  'ask'?: (string);
  'home'?: (string);
  'is_done'?: (boolean);
  'text'?: (string);
  'move_id'?: (number | string | Long);
  '_move_id'?: "move_id";
}

export interface MoveClusterResponse__Output {
  'ask': (string);
  'home': (string);
  'is_done': (boolean);
  'text': (string);
  'move_id'?: (number);
  '_move_id'?: "move_id";
}
