// Original file: proto/replication.proto

import type { History as _quidditch_replication_History, History__Output as _quidditch_replication_History__Output } from '../../quidditch/replication/History.js';
import type { Long } from '@grpc/proto-loader';

export interface ImagePart {
  'history'?: (_quidditch_replication_History | null);
  'bytes'?: (Buffer | Uint8Array | string);
  'checksum'?: (number);
  'is_first'?: (boolean);
  'next_cursor'?: (string);
  'total_bytes'?: (number | string | Long);
}

export interface ImagePart__Output {
  'history': (_quidditch_replication_History__Output | null);
  'bytes': (Buffer);
  'checksum': (number);
  'is_first': (boolean);
  'next_cursor': (string);
  'total_bytes': (number);
}
