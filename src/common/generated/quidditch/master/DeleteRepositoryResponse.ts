// Original file: proto/snapshots.proto


export interface DeleteRepositoryResponse {
  'names'?: (string)[];
}

export interface DeleteRepositoryResponse__Output {
  'names': (string)[];
}
