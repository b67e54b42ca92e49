// Original file: proto/admin.proto


export interface UpdateTokenRequest {
  'name'?: (string);
  'indices'?: (string)[];
}

export interface UpdateTokenRequest__Output {
  'name': (string);
  'indices': (string)[];
}
