// Original file: proto/allocation.proto


export interface AdoptAllIndicesRequest {
  'accept_data_loss'?: (boolean);
  'dry_run'?: (boolean);
  'page_token'?: (string);
}

export interface AdoptAllIndicesRequest__Output {
  'accept_data_loss': (boolean);
  'dry_run': (boolean);
  'page_token': (string);
}
