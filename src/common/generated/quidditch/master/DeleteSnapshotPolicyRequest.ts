// Original file: proto/snapshots.proto


export interface DeleteSnapshotPolicyRequest {
  'name'?: (string);
}

export interface DeleteSnapshotPolicyRequest__Output {
  'name': (string);
}
