// Original file: proto/allocation.proto

import type { PastSettingChange as _quidditch_master_PastSettingChange, PastSettingChange__Output as _quidditch_master_PastSettingChange__Output } from '../../quidditch/master/PastSettingChange.js';
import type { Long } from '@grpc/proto-loader';

export interface ListSettingsHistoryResponse {
  'changes'?: (_quidditch_master_PastSettingChange)[];
  'cluster_version'?: (number | string | Long);
}

export interface ListSettingsHistoryResponse__Output {
  'changes': (_quidditch_master_PastSettingChange__Output)[];
  'cluster_version': (number);
}
