// Original file: proto/allocation.proto


export interface AdvisedChange {
  'kind'?: (string);
  'details'?: ({[key: string]: string});
  'text'?: (string);
  'command'?: (string);
}

export interface AdvisedChange__Output {
  'kind': (string);
  'details': ({[key: string]: string});
  'text': (string);
  'command': (string);
}
