// Original file: proto/snapshots.proto


export interface RestoreSnapshotRequest {
  'repository'?: (string);
  'snapshot'?: (string);
  'indices'?: (string)[];
  'ignore_unavailable'?: (boolean);
  'include_global_state'?: (boolean);
  'partial'?: (boolean);
  'include_aliases'?: (boolean);
  'rename_pattern'?: (string);
  'rename_replacement'?: (string);
  'rename_alias_pattern'?: (string);
  'rename_alias_replacement'?: (string);
  'index_settings'?: ({[key: string]: string});
  'ignore_index_settings'?: (string)[];
  'point_in_time'?: (string);
  'dry_run'?: (boolean);
  'cluster_uuid'?: (string);
  'skip_policies'?: (boolean);
  '_include_aliases'?: "include_aliases";
  '_rename_pattern'?: "rename_pattern";
  '_rename_replacement'?: "rename_replacement";
  '_rename_alias_pattern'?: "rename_alias_pattern";
  '_rename_alias_replacement'?: "rename_alias_replacement";
  '_skip_policies'?: "skip_policies";
}

export interface RestoreSnapshotRequest__Output {
  'repository': (string);
  'snapshot': (string);
  'indices': (string)[];
  'ignore_unavailable': (boolean);
  'include_global_state': (boolean);
  'partial': (boolean);
  'include_aliases'?: (boolean);
  'rename_pattern'?: (string);
  'rename_replacement'?: (string);
  'rename_alias_pattern'?: (string);
  'rename_alias_replacement'?: (string);
  'index_settings': ({[key: string]: string});
  'ignore_index_settings': (string)[];
  'point_in_time': (string);
  'dry_run': (boolean);
  'cluster_uuid': (string);
  'skip_policies'?: (boolean);
  '_include_aliases'?: "include_aliases";
  '_rename_pattern'?: "rename_pattern";
  '_rename_replacement'?: "rename_replacement";
  '_rename_alias_pattern'?: "rename_alias_pattern";
  '_rename_alias_replacement'?: "rename_alias_replacement";
  '_skip_policies'?: "skip_policies";
}
