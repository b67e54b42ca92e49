// Original file: proto/snapshots.proto


export interface EnableSnapshotPolicyRequest {
  'name'?: (string);
  'enabled'?: (boolean);
}

export interface EnableSnapshotPolicyRequest__Output {
  'name': (string);
  'enabled': (boolean);
}
