// Original file: proto/allocation.proto


export interface LastCopy {
  'index_name'?: (string);
  'index_uuid'?: (string);
  'shard_id'?: (number);
  'is_deleted'?: (boolean);
  'is_outdated'?: (boolean);
  'is_dangling'?: (boolean);
}

export interface LastCopy__Output {
  'index_name': (string);
  'index_uuid': (string);
  'shard_id': (number);
  'is_deleted': (boolean);
  'is_outdated': (boolean);
  'is_dangling': (boolean);
}
