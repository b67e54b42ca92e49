// Original file: proto/replication.proto


export interface AwaitVersionResponse {
}

export interface AwaitVersionResponse__Output {
}
