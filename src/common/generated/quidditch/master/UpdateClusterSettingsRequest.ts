// Original file: proto/allocation.proto

import type { SettingChange as _quidditch_master_SettingChange, SettingChange__Output as _quidditch_master_SettingChange__Output } from '../../quidditch/master/SettingChange.js';

export interface UpdateClusterSettingsRequest {
  'changes'?: (_quidditch_master_SettingChange)[];
  'owner'?: (string);
}

export interface UpdateClusterSettingsRequest__Output {
  'changes': (_quidditch_master_SettingChange__Output)[];
  'owner': (string);
}
