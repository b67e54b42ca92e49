// Original file: proto/lifecycle.proto


export interface DeleteDataStreamsRequest {
  'names'?: (string)[];
}

export interface DeleteDataStreamsRequest__Output {
  'names': (string)[];
}
