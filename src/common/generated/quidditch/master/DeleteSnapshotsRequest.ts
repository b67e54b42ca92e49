// Original file: proto/snapshots.proto


export interface DeleteSnapshotsRequest {
  'repository'?: (string);
  'names'?: (string)[];
}

export interface DeleteSnapshotsRequest__Output {
  'repository': (string);
  'names': (string)[];
}
