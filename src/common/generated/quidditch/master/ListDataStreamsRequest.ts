// Original file: proto/lifecycle.proto


export interface ListDataStreamsRequest {
  'names'?: (string)[];
}

export interface ListDataStreamsRequest__Output {
  'names': (string)[];
}
