// Original file: proto/snapshots.proto


export interface TestSnapshotRequest {
  'repository'?: (string);
  'snapshot'?: (string);
}

export interface TestSnapshotRequest__Output {
  'repository': (string);
  'snapshot': (string);
}
