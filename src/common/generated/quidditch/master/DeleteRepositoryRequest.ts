// Original file: proto/snapshots.proto


export interface DeleteRepositoryRequest {
  'names'?: (string)[];
}

export interface DeleteRepositoryRequest__Output {
  'names': (string)[];
}
