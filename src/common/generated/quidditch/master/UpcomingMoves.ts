// Original file: proto/allocation.proto

import type { Long } from '@grpc/proto-loader';

export interface UpcomingMoves {
  'unplanned_version'?: (number | string | Long);
  'index_names'?: (string)[];
  '_unplanned_version'?: "unplanned_version";
}

export interface UpcomingMoves__Output {
  'unplanned_version'?: (number);
  'index_names': (string)[];
  '_unplanned_version'?: "unplanned_version";
}
