// Original file: proto/data.proto


export interface DeleteDocumentResponse {
  'acknowledged'?: (boolean);
  'found'?: (boolean);
}

export interface DeleteDocumentResponse__Output {
  'acknowledged': (boolean);
  'found': (boolean);
}
