// Original file: proto/admin.proto


export interface ListEventsRequest {
  'cursor'?: (string);
}

export interface ListEventsRequest__Output {
  'cursor': (string);
}
