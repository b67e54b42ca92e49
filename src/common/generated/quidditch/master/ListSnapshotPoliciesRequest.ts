// Original file: proto/snapshots.proto


export interface ListSnapshotPoliciesRequest {
  'names'?: (string)[];
}

export interface ListSnapshotPoliciesRequest__Output {
  'names': (string)[];
}
