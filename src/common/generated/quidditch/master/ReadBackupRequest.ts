// Original file: proto/admin.proto


export interface ReadBackupRequest {
}

export interface ReadBackupRequest__Output {
}
