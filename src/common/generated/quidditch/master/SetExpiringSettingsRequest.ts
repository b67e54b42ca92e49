// Original file: proto/allocation.proto

import type { SettingChange as _quidditch_master_SettingChange, SettingChange__Output as _quidditch_master_SettingChange__Output } from '../../quidditch/master/SettingChange.js';
import type { Long } from '@grpc/proto-loader';

export interface SetExpiringSettingsRequest {
  'changes'?: (_quidditch_master_SettingChange)[];
  'owner'?: (string);
  'expires_in_ms'?: (number | string | Long);
}

export interface SetExpiringSettingsRequest__Output {
  'changes': (_quidditch_master_SettingChange__Output)[];
  'owner': (string);
  'expires_in_ms': (number);
}
