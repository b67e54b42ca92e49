// Original file: proto/allocation.proto

import type { ClusterSetting as _quidditch_master_ClusterSetting, ClusterSetting__Output as _quidditch_master_ClusterSetting__Output } from '../../quidditch/master/ClusterSetting.js';
import type { Long } from '@grpc/proto-loader';

export interface GetClusterSettingsResponse {
  'settings'?: (_quidditch_master_ClusterSetting)[];
  'cluster_version'?: (number | string | Long);
}

export interface GetClusterSettingsResponse__Output {
  'settings': (_quidditch_master_ClusterSetting__Output)[];
  'cluster_version': (number);
}
