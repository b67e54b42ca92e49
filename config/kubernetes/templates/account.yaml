{{- if .Values.serviceAccount.create }}
{{- $name := include "quidditch.accountName" . }}
# The masters' account, with rights in its own namespace only.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels:
    {{- include "quidditch.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels:
    {{- include "quidditch.labels" . | nindent 4 }}
rules:
  # What people see and change with kubectl, and what happened to it.
  - apiGroups: [quidditch.io]
    resources: [quidditchindices, quidditchnodes]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [quidditch.io]
    resources: [quidditchclusters]
    verbs: [list, watch, create, patch]
  - apiGroups: [quidditch.io]
    resources: [quidditchindices/status, quidditchnodes/status, quidditchclusters/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  {{- if include "quidditch.hasK8s" . }}
  # The state. Nothing is ever deleted from the log: its objects are written over.
  - apiGroups: [quidditch.io]
    resources: [quidditchlogs]
    verbs: [get, list, watch, create, update]
  - apiGroups: [quidditch.io]
    resources: [quidditchsnapshots, quidditchmasters]
    verbs: [get, list, create, update, delete]
  # A right to create cannot name its object. Only the cluster's own Lease may be changed.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  {{- end }}
  # Raft masters use this Lease to close a log that a restore of etcd has brought back.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "quidditch.clusterObjectName" . }}]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "quidditch.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
{{- end }}
