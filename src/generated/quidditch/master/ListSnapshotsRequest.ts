// Original file: proto/snapshots.proto


export interface ListSnapshotsRequest {
  'repository'?: (string);
  'names'?: (string)[];
  'ignore_unavailable'?: (boolean);
  'with_shards'?: (boolean);
  'wait_ms'?: (number);
}

export interface ListSnapshotsRequest__Output {
  'repository': (string);
  'names': (string)[];
  'ignore_unavailable': (boolean);
  'with_shards': (boolean);
  'wait_ms': (number);
}
