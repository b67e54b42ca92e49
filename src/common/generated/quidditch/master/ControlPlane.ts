// Original file: proto/admin.proto

export const ControlPlane = {
  CONTROL_PLANE_UNSPECIFIED: 'CONTROL_PLANE_UNSPECIFIED',
  CONTROL_PLANE_RAFT: 'CONTROL_PLANE_RAFT',
  CONTROL_PLANE_KUBERNETES: 'CONTROL_PLANE_KUBERNETES',
} as const;

export type ControlPlane =
  | 'CONTROL_PLANE_UNSPECIFIED'
  | 0
  | 'CONTROL_PLANE_RAFT'
  | 1
  | 'CONTROL_PLANE_KUBERNETES'
  | 2

export type ControlPlane__Output = typeof ControlPlane[keyof typeof ControlPlane]
