// Original file: proto/admin.proto


export interface ListMembersRequest {
  'local'?: (boolean);
}

export interface ListMembersRequest__Output {
  'local': (boolean);
}
