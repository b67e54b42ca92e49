// Original file: proto/master.proto

import type { Consistency as _quidditch_master_Consistency, Consistency__Output as _quidditch_master_Consistency__Output } from '../../quidditch/master/Consistency.js';

export interface GetIndexMetadataRequest {
  'index_name'?: (string);
  'consistency'?: (_quidditch_master_Consistency);
  'mapping_as_json'?: (boolean);
  '_consistency'?: "consistency";
  '_mapping_as_json'?: "mapping_as_json";
}

export interface GetIndexMetadataRequest__Output {
  'index_name': (string);
  'consistency'?: (_quidditch_master_Consistency__Output);
  'mapping_as_json'?: (boolean);
  '_consistency'?: "consistency";
  '_mapping_as_json'?: "mapping_as_json";
}
