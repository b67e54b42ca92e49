// Original file: proto/snapshots.proto


export interface ListSnapshotsRequest {
  'repository'?: (string);
  'names'?: (string)[];
  'ignore_unavailable'?: (boolean);
  'with_shards'?: (boolean);
  'wait_ms'?: (number);
  'page_token'?: (string);
  '_page_token'?: "page_token";
}

export interface ListSnapshotsRequest__Output {
  'repository': (string);
  'names': (string)[];
  'ignore_unavailable': (boolean);
  'with_shards': (boolean);
  'wait_ms': (number);
  'page_token'?: (string);
  '_page_token'?: "page_token";
}
