// Original file: proto/snapshots.proto


export interface VerifyRepositoryResponse {
  'node_ids'?: (string)[];
  'warnings'?: (string)[];
}

export interface VerifyRepositoryResponse__Output {
  'node_ids': (string)[];
  'warnings': (string)[];
}
