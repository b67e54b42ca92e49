// Original file: proto/allocation.proto


export interface ListRecoveriesRequest {
  'page_size'?: (number);
  'only_upcoming'?: (boolean);
}

export interface ListRecoveriesRequest__Output {
  'page_size': (number);
  'only_upcoming': (boolean);
}
