// Original file: proto/lifecycle.proto


export interface DeleteDataStreamsResponse {
  'names'?: (string)[];
  'deleted_indices'?: (number);
}

export interface DeleteDataStreamsResponse__Output {
  'names': (string)[];
  'deleted_indices': (number);
}
