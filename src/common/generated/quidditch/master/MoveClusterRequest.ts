// Original file: proto/admin.proto

import type { Long } from '@grpc/proto-loader';

export interface MoveClusterRequest {
  'to'?: (string);
  'cancel'?: (boolean);
  'move_id'?: (number | string | Long);
  'accept_data_loss'?: (boolean);
  'wait_for_master'?: (boolean);
  '_move_id'?: "move_id";
  '_wait_for_master'?: "wait_for_master";
}

export interface MoveClusterRequest__Output {
  'to': (string);
  'cancel': (boolean);
  'move_id'?: (number);
  'accept_data_loss': (boolean);
  'wait_for_master'?: (boolean);
  '_move_id'?: "move_id";
  '_wait_for_master'?: "wait_for_master";
}
