// Original file: proto/allocation.proto


export interface ListShardFiguresRequest {
  'page_token'?: (string);
  'index_names'?: (string)[];
  'refresh'?: (boolean);
}

export interface ListShardFiguresRequest__Output {
  'page_token': (string);
  'index_names': (string)[];
  'refresh': (boolean);
}
