// Original file: proto/admin.proto


export interface FinishUpgradeRequest {
}

export interface FinishUpgradeRequest__Output {
}
