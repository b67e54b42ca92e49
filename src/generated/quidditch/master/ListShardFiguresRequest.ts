// Original file: proto/allocation.proto


export interface ListShardFiguresRequest {
  'page_token'?: (string);
}

export interface ListShardFiguresRequest__Output {
  'page_token': (string);
}
