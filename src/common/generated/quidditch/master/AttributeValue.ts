// Original file: proto/allocation.proto


export interface AttributeValue {
  'attribute'?: (string);
  'value'?: (string);
}

export interface AttributeValue__Output {
  'attribute': (string);
  'value': (string);
}
