// Original file: proto/master.proto


export interface GetAccessResponse {
  'name'?: (string);
  'roles'?: (string)[];
  'rejection'?: (string);
  'http_port'?: (number);
  'http_has_tls'?: (boolean);
}

export interface GetAccessResponse__Output {
  'name': (string);
  'roles': (string)[];
  'rejection': (string);
  'http_port': (number);
  'http_has_tls': (boolean);
}
