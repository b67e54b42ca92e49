// Original file: proto/data.proto

import type { CopyLoad as _quidditch_data_CopyLoad, CopyLoad__Output as _quidditch_data_CopyLoad__Output } from '../../quidditch/data/CopyLoad.js';

export interface LoadReport {
  'copies'?: (_quidditch_data_CopyLoad)[];
}

export interface LoadReport__Output {
  'copies': (_quidditch_data_CopyLoad__Output)[];
}
