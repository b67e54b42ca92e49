// Original file: proto/admin.proto


export interface GetUpgradeRequest {
}

export interface GetUpgradeRequest__Output {
}
