// Original file: proto/lifecycle.proto

import type { BackingIndexInfo as _quidditch_master_BackingIndexInfo, BackingIndexInfo__Output as _quidditch_master_BackingIndexInfo__Output } from '../../quidditch/master/BackingIndexInfo.js';

export interface DataStreamInfo {
  'name'?: (string);
  'timestamp_field'?: (string);
  'template'?: (string);
  'generation'?: (number);
  'health'?: (string);
  'policy'?: (string);
  'indices'?: (_quidditch_master_BackingIndexInfo)[];
}

export interface DataStreamInfo__Output {
  'name': (string);
  'timestamp_field': (string);
  'template': (string);
  'generation': (number);
  'health': (string);
  'policy': (string);
  'indices': (_quidditch_master_BackingIndexInfo__Output)[];
}
