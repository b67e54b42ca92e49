// Original file: proto/lifecycle.proto


export interface RollOverDataStreamRequest {
  'name'?: (string);
}

export interface RollOverDataStreamRequest__Output {
  'name': (string);
}
