{{- if include "quidditch.hasRaft" . }}
{{- $name := include "quidditch.name" . }}
{{- $raftName := include "quidditch.raftName" . }}
{{- $raft := .Values.controlPlane.raft }}
{{- $port := 9300 }}
{{- $takesOver := eq (include "quidditch.mode" .) "k8s" }}
{{- $replicas := $takesOver | ternary 1 (int $raft.replicas) }}
# Masters that keep the state in a Raft log of their own, each on its volume.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "quidditch.labels" . | nindent 4 }}
spec:
  replicas: {{ $replicas }}
  serviceName: {{ $raftName }}
  # All at once: a cluster is founded when all its masters have answered.
  podManagementPolicy: Parallel
  # A restarted master has time to connect to all others before the next one stops.
  minReadySeconds: 5
  selector:
    matchLabels:
      {{- include "quidditch.selector" . | nindent 6 }}
      quidditch.io/control-plane: raft
  template:
    metadata:
      {{- include "quidditch.podMetadata" (list . "raft") | nindent 6 }}
    spec:
      {{- include "quidditch.podSpec" (list . "raft") | nindent 6 }}
      affinity:
        {{- include "quidditch.antiAffinity" (list (merge (dict "quidditch.io/control-plane" "raft") (include "quidditch.selector" . | fromYaml)) $raft.antiAffinity) | nindent 8 }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "quidditch.selector" . | nindent 14 }}
              quidditch.io/control-plane: raft
      containers:
        - {{ include "quidditch.container" (list . "raft") | nindent 10 | trim }}
          # The founders, and whether newcomers wait to be added. A change restarts nobody.
          envFrom:
            - configMapRef:
                name: {{ $raftName }}
          env:
            {{- include "quidditch.env" . | nindent 12 }}
            - name: QUIDDITCH_CONTROL_PLANE_MODE
              value: raft
            - name: QUIDDITCH_ADVERTISE_ADDR
              value: $(QUIDDITCH_NODE_ID).{{ $raftName }}
            # Below the volume's root, which belongs to root and may hold lost+found.
            - name: QUIDDITCH_DATA_DIR
              value: /data/master
            {{- with $raft.config.heartbeatInterval }}
            - name: QUIDDITCH_RAFT_HEARTBEAT_INTERVAL
              value: {{ . }}
            {{- end }}
            {{- with $raft.config.electionTimeout }}
            - name: QUIDDITCH_RAFT_ELECTION_TIMEOUT
              value: {{ . }}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          volumeMounts:
            - name: data
              mountPath: /data
            - name: tmp
              mountPath: /tmp
            {{- with include "quidditch.volumeMounts" . | trim }}
            {{- . | nindent 12 }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- with include "quidditch.volumes" . | trim }}
        {{- . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $raft.storage.class }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $raft.storage.size }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $raftName }}
  labels:
    {{- include "quidditch.labels" . | nindent 4 }}
data:
  {{- $peers := list }}
  {{- range until $replicas }}
  {{- $peers = append $peers (printf "%s-%d.%s:%d" $name . $raftName $port) }}
  {{- end }}
  QUIDDITCH_PEERS: {{ join "," $peers }}
  {{- if $takesOver }}
  QUIDDITCH_FROM_KUBERNETES: "true"
  {{- else }}
  QUIDDITCH_JOIN: {{ $raft.join | quote }}
  {{- end }}
---
# A name for each Raft master, from before it is ready: they have to meet to become that.
apiVersion: v1
kind: Service
metadata:
  name: {{ $raftName }}
  labels:
    {{- include "quidditch.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "quidditch.selector" . | nindent 4 }}
    quidditch.io/control-plane: raft
  ports:
    - name: raft
      port: {{ $port }}
      targetPort: raft
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $raftName }}
  labels:
    {{- include "quidditch.labels" . | nindent 4 }}
spec:
  # The others are a quorum from 3 masters on.
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "quidditch.selector" . | nindent 6 }}
      quidditch.io/control-plane: raft
{{- end }}
