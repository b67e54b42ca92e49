// Original file: proto/snapshots.proto


export interface SnapshotContent {
  'indices'?: (string)[];
  'ignore_unavailable'?: (boolean);
  'include_global_state'?: (boolean);
  'partial'?: (boolean);
  'metadata_json'?: (string);
  '_include_global_state'?: "include_global_state";
}

export interface SnapshotContent__Output {
  'indices': (string)[];
  'ignore_unavailable': (boolean);
  'include_global_state'?: (boolean);
  'partial': (boolean);
  'metadata_json': (string);
  '_include_global_state'?: "include_global_state";
}
