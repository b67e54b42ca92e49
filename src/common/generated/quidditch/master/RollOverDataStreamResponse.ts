// Original file: proto/lifecycle.proto


export interface RollOverDataStreamResponse {
  'old_index'?: (string);
  'new_index'?: (string);
}

export interface RollOverDataStreamResponse__Output {
  'old_index': (string);
  'new_index': (string);
}
