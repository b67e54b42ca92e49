// Original file: proto/replication.proto

import type { Target as _quidditch_replication_Target, Target__Output as _quidditch_replication_Target__Output } from '../../quidditch/replication/Target.js';
import type { Long } from '@grpc/proto-loader';

export interface FetchRequest {
  'target'?: (_quidditch_replication_Target | null);
  'allocation_id'?: (string);
  'term'?: (number | string | Long);
  'after_position'?: (number | string | Long);
  'after_id'?: (string);
  'diverged_ids'?: (string)[];
  'stored_cursor'?: (string);
  'image_kind'?: (string);
  'image_cursor'?: (string);
  '_after_id'?: "after_id";
  '_stored_cursor'?: "stored_cursor";
  '_image_kind'?: "image_kind";
  '_image_cursor'?: "image_cursor";
}

export interface FetchRequest__Output {
  'target': (_quidditch_replication_Target__Output | null);
  'allocation_id': (string);
  'term': (number);
  'after_position': (number);
  'after_id'?: (string);
  'diverged_ids': (string)[];
  'stored_cursor'?: (string);
  'image_kind'?: (string);
  'image_cursor'?: (string);
  '_after_id'?: "after_id";
  '_stored_cursor'?: "stored_cursor";
  '_image_kind'?: "image_kind";
  '_image_cursor'?: "image_cursor";
}
