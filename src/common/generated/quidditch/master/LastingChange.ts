// Original file: proto/allocation.proto


export interface LastingChange {
  'what'?: (string);
  'of'?: (string);
  'from'?: (string);
  'to'?: (string);
  'undo'?: (string);
}

export interface LastingChange__Output {
  'what': (string);
  'of': (string);
  'from': (string);
  'to': (string);
  'undo': (string);
}
