// Original file: proto/allocation.proto


export interface SafeToRestartRequest {
  'node_ids'?: (string)[];
}

export interface SafeToRestartRequest__Output {
  'node_ids': (string)[];
}
