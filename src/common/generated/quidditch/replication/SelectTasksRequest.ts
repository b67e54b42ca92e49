// Original file: proto/replication.proto

import type { Long } from '@grpc/proto-loader';

export interface SelectTasksRequest {
  'node_id'?: (string);
  'number'?: (number | string | Long);
  'actions'?: (string)[];
  'cancels'?: (boolean);
}

export interface SelectTasksRequest__Output {
  'node_id': (string);
  'number': (number);
  'actions': (string)[];
  'cancels': (boolean);
}
