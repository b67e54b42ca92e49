// Original file: proto/master.proto


export interface GetAccessRequest {
  'token'?: (string);
}

export interface GetAccessRequest__Output {
  'token': (string);
}
