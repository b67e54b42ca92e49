// Original file: proto/snapshots.proto


export interface CreateSnapshotResponse {
  'uuid'?: (string);
  'name'?: (string);
  'repository'?: (string);
}

export interface CreateSnapshotResponse__Output {
  'uuid': (string);
  'name': (string);
  'repository': (string);
}
