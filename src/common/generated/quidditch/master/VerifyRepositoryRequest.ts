// Original file: proto/snapshots.proto


export interface VerifyRepositoryRequest {
  'name'?: (string);
}

export interface VerifyRepositoryRequest__Output {
  'name': (string);
}
