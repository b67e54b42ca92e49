// Original file: proto/allocation.proto

import type { IndexSettings as _quidditch_master_IndexSettings, IndexSettings__Output as _quidditch_master_IndexSettings__Output } from '../../quidditch/master/IndexSettings.js';
import type { FieldMapping as _quidditch_master_FieldMapping, FieldMapping__Output as _quidditch_master_FieldMapping__Output } from '../../quidditch/master/FieldMapping.js';
import type { Long } from '@grpc/proto-loader';

export interface AdoptIndexRequest {
  'index_name'?: (string);
  'index_uuid'?: (string);
  'settings'?: (_quidditch_master_IndexSettings | null);
  'mappings'?: ({[key: string]: _quidditch_master_FieldMapping});
  'aliases'?: ({[key: string]: string});
  'is_closed'?: (boolean);
  'created_at_ms'?: (number | string | Long);
  'node_ids'?: (string)[];
  'accept_data_loss'?: (boolean);
  'dry_run'?: (boolean);
  'new_name'?: (string);
}

export interface AdoptIndexRequest__Output {
  'index_name': (string);
  'index_uuid': (string);
  'settings': (_quidditch_master_IndexSettings__Output | null);
  'mappings': ({[key: string]: _quidditch_master_FieldMapping__Output});
  'aliases': ({[key: string]: string});
  'is_closed': (boolean);
  'created_at_ms': (number);
  'node_ids': (string)[];
  'accept_data_loss': (boolean);
  'dry_run': (boolean);
  'new_name': (string);
}
