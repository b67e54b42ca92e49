// Original file: proto/master.proto


export interface AliasOptions {
  'index_routing'?: (string);
  'search_routing'?: (string);
  'is_write_index'?: (boolean);
  'is_hidden'?: (boolean);
  '_is_write_index'?: "is_write_index";
}

export interface AliasOptions__Output {
  'index_routing': (string);
  'search_routing': (string);
  'is_write_index'?: (boolean);
  'is_hidden': (boolean);
  '_is_write_index'?: "is_write_index";
}
