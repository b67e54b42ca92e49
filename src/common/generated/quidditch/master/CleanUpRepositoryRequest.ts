// Original file: proto/snapshots.proto


export interface CleanUpRepositoryRequest {
  'name'?: (string);
  'dead_cluster_uuid'?: (string);
  'accept_data_loss'?: (boolean);
}

export interface CleanUpRepositoryRequest__Output {
  'name': (string);
  'dead_cluster_uuid': (string);
  'accept_data_loss': (boolean);
}
