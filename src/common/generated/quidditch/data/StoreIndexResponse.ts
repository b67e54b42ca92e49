// Original file: proto/data.proto


export interface StoreIndexResponse {
  'acknowledged'?: (boolean);
}

export interface StoreIndexResponse__Output {
  'acknowledged': (boolean);
}
