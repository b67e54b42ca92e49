// Original file: proto/data.proto

export const RecoverySource = {
  RECOVERY_SOURCE_UNSPECIFIED: 'RECOVERY_SOURCE_UNSPECIFIED',
  RECOVERY_SOURCE_EMPTY: 'RECOVERY_SOURCE_EMPTY',
  RECOVERY_SOURCE_PEER: 'RECOVERY_SOURCE_PEER',
  RECOVERY_SOURCE_STALE: 'RECOVERY_SOURCE_STALE',
} as const;

export type RecoverySource =
  | 'RECOVERY_SOURCE_UNSPECIFIED'
  | 0
  | 'RECOVERY_SOURCE_EMPTY'
  | 1
  | 'RECOVERY_SOURCE_PEER'
  | 2
  | 'RECOVERY_SOURCE_STALE'
  | 3

export type RecoverySource__Output = typeof RecoverySource[keyof typeof RecoverySource]
