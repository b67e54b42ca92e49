// Original file: proto/snapshots.proto


export interface ListSnapshotsRequest {
  'repository'?: (string);
  'names'?: (string)[];
  'ignore_unavailable'?: (boolean);
  'with_shards'?: (boolean);
  'wait_ms'?: (number);
  'page_token'?: (string);
  'with_absent_indices'?: (boolean);
  '_page_token'?: "page_token";
  '_with_absent_indices'?: "with_absent_indices";
}

export interface ListSnapshotsRequest__Output {
  'repository': (string);
  'names': (string)[];
  'ignore_unavailable': (boolean);
  'with_shards': (boolean);
  'wait_ms': (number);
  'page_token'?: (string);
  'with_absent_indices'?: (boolean);
  '_page_token'?: "page_token";
  '_with_absent_indices'?: "with_absent_indices";
}
