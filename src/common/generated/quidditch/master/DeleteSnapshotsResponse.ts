// Original file: proto/snapshots.proto


export interface DeleteSnapshotsResponse {
  'names'?: (string)[];
}

export interface DeleteSnapshotsResponse__Output {
  'names': (string)[];
}
