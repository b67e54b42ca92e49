// Original file: proto/allocation.proto

import type { HypotheticalNodes as _quidditch_master_HypotheticalNodes, HypotheticalNodes__Output as _quidditch_master_HypotheticalNodes__Output } from '../../quidditch/master/HypotheticalNodes.js';
import type { SettingChange as _quidditch_master_SettingChange, SettingChange__Output as _quidditch_master_SettingChange__Output } from '../../quidditch/master/SettingChange.js';
import type { IndexSettingChange as _quidditch_master_IndexSettingChange, IndexSettingChange__Output as _quidditch_master_IndexSettingChange__Output } from '../../quidditch/master/IndexSettingChange.js';
import type { AttributeValue as _quidditch_master_AttributeValue, AttributeValue__Output as _quidditch_master_AttributeValue__Output } from '../../quidditch/master/AttributeValue.js';

export interface Hypothetical {
  'drain'?: (string)[];
  'add_nodes'?: (_quidditch_master_HypotheticalNodes)[];
  'settings'?: (_quidditch_master_SettingChange)[];
  'index_settings'?: (_quidditch_master_IndexSettingChange)[];
  'remove_zone'?: (_quidditch_master_AttributeValue | null);
  'remove_nodes'?: (string)[];
}

export interface Hypothetical__Output {
  'drain': (string)[];
  'add_nodes': (_quidditch_master_HypotheticalNodes__Output)[];
  'settings': (_quidditch_master_SettingChange__Output)[];
  'index_settings': (_quidditch_master_IndexSettingChange__Output)[];
  'remove_zone': (_quidditch_master_AttributeValue__Output | null);
  'remove_nodes': (string)[];
}
