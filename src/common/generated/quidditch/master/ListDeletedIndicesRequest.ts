// Original file: proto/allocation.proto


export interface ListDeletedIndicesRequest {
}

export interface ListDeletedIndicesRequest__Output {
}
