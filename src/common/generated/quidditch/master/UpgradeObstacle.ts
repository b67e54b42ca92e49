// Original file: proto/admin.proto


export interface UpgradeObstacle {
  'node_id'?: (string);
  'feature_version'?: (number);
  '_feature_version'?: "feature_version";
}

export interface UpgradeObstacle__Output {
  'node_id': (string);
  'feature_version'?: (number);
  '_feature_version'?: "feature_version";
}
