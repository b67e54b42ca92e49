// Original file: proto/admin.proto


export interface RewriteLogRequest {
  'accept_data_loss'?: (boolean);
}

export interface RewriteLogRequest__Output {
  'accept_data_loss': (boolean);
}
