// Original file: proto/allocation.proto

import type { MoveEntry as _quidditch_master_MoveEntry, MoveEntry__Output as _quidditch_master_MoveEntry__Output } from '../../quidditch/master/MoveEntry.js';
import type { Long } from '@grpc/proto-loader';

export interface ListMovesResponse {
  'moves'?: (_quidditch_master_MoveEntry)[];
  'next_page_token'?: (string);
  'is_truncated'?: (boolean);
  'cluster_version'?: (number | string | Long);
}

export interface ListMovesResponse__Output {
  'moves': (_quidditch_master_MoveEntry__Output)[];
  'next_page_token': (string);
  'is_truncated': (boolean);
  'cluster_version': (number);
}
