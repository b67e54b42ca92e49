// Original file: proto/lifecycle.proto

import type { DataStreamTemplate as _quidditch_master_DataStreamTemplate, DataStreamTemplate__Output as _quidditch_master_DataStreamTemplate__Output } from '../../quidditch/master/DataStreamTemplate.js';

export interface CreateDataStreamRequest {
  'name'?: (string);
  'template'?: (_quidditch_master_DataStreamTemplate | null);
  'dry_run'?: (boolean);
}

export interface CreateDataStreamRequest__Output {
  'name': (string);
  'template': (_quidditch_master_DataStreamTemplate__Output | null);
  'dry_run': (boolean);
}
