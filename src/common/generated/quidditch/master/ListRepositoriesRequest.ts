// Original file: proto/snapshots.proto


export interface ListRepositoriesRequest {
  'names'?: (string)[];
}

export interface ListRepositoriesRequest__Output {
  'names': (string)[];
}
