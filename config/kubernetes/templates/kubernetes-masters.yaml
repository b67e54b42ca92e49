{{- include "quidditch.guardMode" . }}
{{- if include "quidditch.hasK8s" . }}
# Masters that keep the state in the Kubernetes API. They have no disks and no quorum.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "quidditch.name" . }}
  labels:
    {{- include "quidditch.labels" . | nindent 4 }}
spec:
  {{- if eq (include "quidditch.mode" .) "k8s" }}
  replicas: {{ (.Values.controlPlane.operator).replicas | default .Values.controlPlane.k8s.replicas }}
  {{- else }}
  # For a move. Before the Raft masters have copied the state, others would begin an empty cluster.
  replicas: 0
  {{- end }}
  # The old masters stay until new ones are ready: when the state's objects were deleted, only they
  # still have it. For the same reason none that is not ready is evicted.
  strategy:
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  selector:
    matchLabels:
      {{- include "quidditch.selector" . | nindent 6 }}
      quidditch.io/control-plane: k8s
  template:
    metadata:
      {{- include "quidditch.podMetadata" (list . "k8s") | nindent 6 }}
    spec:
      {{- include "quidditch.podSpec" (list . "k8s") | nindent 6 }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "quidditch.selector" $ | nindent 14 }}
              quidditch.io/control-plane: k8s
        {{- end }}
      containers:
        - {{ include "quidditch.container" (list . "k8s") | nindent 10 | trim }}
          env:
            {{- include "quidditch.env" . | nindent 12 }}
            - name: QUIDDITCH_CONTROL_PLANE_MODE
              value: kubernetes
            - name: QUIDDITCH_ADVERTISE_ADDR
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with include "quidditch.volumeMounts" . | trim }}
          volumeMounts:
            {{- . | nindent 12 }}
          {{- end }}
      {{- with include "quidditch.volumes" . | trim }}
      volumes:
        {{- . | nindent 8 }}
      {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "quidditch.name" . }}
  labels:
    {{- include "quidditch.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "quidditch.selector" . | nindent 6 }}
      quidditch.io/control-plane: k8s
{{- end }}
