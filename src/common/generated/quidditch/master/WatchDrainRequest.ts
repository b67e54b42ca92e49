// Original file: proto/allocation.proto


export interface WatchDrainRequest {
  'node_id'?: (string);
}

export interface WatchDrainRequest__Output {
  'node_id': (string);
}
