// Original file: proto/admin.proto


export interface ListFindingsRequest {
}

export interface ListFindingsRequest__Output {
}
