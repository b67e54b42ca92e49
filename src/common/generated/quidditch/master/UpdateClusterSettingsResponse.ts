// Original file: proto/allocation.proto

import type { ClusterSetting as _quidditch_master_ClusterSetting, ClusterSetting__Output as _quidditch_master_ClusterSetting__Output } from '../../quidditch/master/ClusterSetting.js';
import type { Long } from '@grpc/proto-loader';

export interface UpdateClusterSettingsResponse {
  'cluster_version'?: (number | string | Long);
  'settings'?: (_quidditch_master_ClusterSetting)[];
  'warnings'?: (string)[];
}

export interface UpdateClusterSettingsResponse__Output {
  'cluster_version': (number);
  'settings': (_quidditch_master_ClusterSetting__Output)[];
  'warnings': (string)[];
}
