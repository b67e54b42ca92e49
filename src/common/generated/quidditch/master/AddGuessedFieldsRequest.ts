// Original file: proto/master.proto

import type { GuessedField as _quidditch_master_GuessedField, GuessedField__Output as _quidditch_master_GuessedField__Output } from '../../quidditch/master/GuessedField.js';

export interface AddGuessedFieldsRequest {
  'node_id'?: (string);
  'process_uuid'?: (string);
  'index_name'?: (string);
  'index_uuid'?: (string);
  'fields'?: (_quidditch_master_GuessedField)[];
  '_process_uuid'?: "process_uuid";
}

export interface AddGuessedFieldsRequest__Output {
  'node_id': (string);
  'process_uuid'?: (string);
  'index_name': (string);
  'index_uuid': (string);
  'fields': (_quidditch_master_GuessedField__Output)[];
  '_process_uuid'?: "process_uuid";
}
