// Original file: proto/snapshots.proto


export interface GetSnapshotTestRequest {
  'repository'?: (string);
  'snapshot_uuid'?: (string);
  'wait_ms'?: (number);
}

export interface GetSnapshotTestRequest__Output {
  'repository': (string);
  'snapshot_uuid': (string);
  'wait_ms': (number);
}
