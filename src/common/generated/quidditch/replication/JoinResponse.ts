// Original file: proto/replication.proto


export interface JoinResponse {
}

export interface JoinResponse__Output {
}
