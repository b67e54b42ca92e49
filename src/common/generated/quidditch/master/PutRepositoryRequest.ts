// Original file: proto/snapshots.proto


export interface PutRepositoryRequest {
  'name'?: (string);
  'type'?: (string);
  'settings'?: ({[key: string]: string});
  'skip_verification'?: (boolean);
}

export interface PutRepositoryRequest__Output {
  'name': (string);
  'type': (string);
  'settings': ({[key: string]: string});
  'skip_verification': (boolean);
}
