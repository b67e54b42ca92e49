// Original file: proto/replication.proto


export interface ExpungeCopyResponse {
}

export interface ExpungeCopyResponse__Output {
}
