{{- if include "quidditch.hasData" . }}
{{- $name := include "quidditch.dataName" . }}
{{- $data := .Values.dataNodes }}
{{- $secret := include "quidditch.dataTlsSecret" . }}
{{- $scheme := empty $secret | ternary "HTTP" "HTTPS" }}
{{- if and .Values.tls.existingSecret (eq .Values.tls.mode "required") (not $secret) }}
{{- fail "\n\nThe masters require TLS, and the data nodes have no certificates. Set dataNodes.existingSecret." }}
{{- end }}
{{- if and $secret (not (include "quidditch.tlsSecret" .)) }}
{{- fail "\n\ndataNodes.existingSecret is set, but the masters have no TLS. Set tls.existingSecret." }}
{{- end }}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and $running $secret (eq .Values.tls.mode "required") (not (contains "/etc/quidditch/tls" (toJson $running.spec))) }}
{{- fail "\n\nThe running data nodes have no TLS, so the masters would reject them. First upgrade with tls.mode=optional. When all pods have restarted, set tls.mode=required." }}
{{- end }}
{{- $claim := ($data.snapshots).existingClaim }}
{{- $s3 := ($data.snapshots).s3 | default dict }}
{{- $s3Secrets := dict "s3-keys" $s3.keysSecret "s3-ca" $s3.caSecret }}
{{- if and (or $s3.endpoint $s3.keysSecret) (eq (empty $s3.keysSecret) (empty $s3.findCredentials)) }}
{{- fail "\n\nS3 needs exactly one source of keys. In dataNodes.snapshots.s3, set either keysSecret or findCredentials." }}
{{- end }}
{{- $snapshotSettings := dict
  "PATH_REPO" (and $claim "/snapshots")
  "S3_KEYS_FILE" (and $s3.keysSecret "/etc/quidditch/s3-keys/keys")
  "S3_CA_FILE" (and $s3.caSecret "/etc/quidditch/s3-ca/ca.crt")
  "S3_FIND_CREDENTIALS" $s3.findCredentials
  "S3_ENDPOINT" $s3.endpoint
  "S3_REGION" $s3.region
}}
{{- $given := list }}
{{- range $data.env }}
{{- $given = append $given .name }}
{{- end }}
# Data nodes that run quidditch-node, each on its volume.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "quidditch.dataSelector" . | nindent 4 }}
spec:
  replicas: {{ $data.replicas }}
  serviceName: {{ $name }}-peers
  # A pod can need a later one to become ready. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "quidditch.dataSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "quidditch.dataSelector" . | nindent 8 }}
        {{- with $data.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $data.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: {{ $name }}
      automountServiceAccountToken: {{ not (empty $data.zoneLabel) }}
      terminationGracePeriodSeconds: 60
      {{- include "quidditch.podBasics" (list . $data) | nindent 6 }}
      affinity:
        {{- include "quidditch.antiAffinity" (list (include "quidditch.dataSelector" . | fromYaml) $data.antiAffinity) | nindent 8 }}
      {{- with $data.zoneLabel }}
      topologySpreadConstraints:
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "quidditch.dataSelector" $ | nindent 14 }}
      initContainers:
        - {{ include "quidditch.hookContainer" (list $ "zone" (dict "node" "$(NODE)" "label" . "file" "/tmp/node.json") false) | nindent 10 | trim }}
          env:
            - name: NODE
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      {{- end }}
      containers:
        - name: node
          {{- include "quidditch.image" . | nindent 10 }}
          command: [quidditch-node{{ if $data.zoneLabel }}, --config=/tmp/node.json{{ end }}]
          ports:
            - name: http
              containerPort: 9200
            - name: grpc
              containerPort: 9303
          env:
            - name: QUIDDITCH_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # Go coordination nodes never learn a new address, so it is a name.
            - name: QUIDDITCH_NODE_ADVERTISE_ADDR
              value: $(QUIDDITCH_NODE_ID).{{ $name }}-peers.{{ .Release.Namespace }}.svc
            - name: QUIDDITCH_NODE_MASTERS
              value: {{ include "quidditch.name" . }}:9301
            {{- range list "QUIDDITCH_NODE_BIND_ADDR" "QUIDDITCH_NODE_HTTP_BIND_ADDR" }}
            {{- if not (has . $given) }}
            - name: {{ . }}
              value: 0.0.0.0
            {{- end }}
            {{- end }}
            {{- if not (has "QUIDDITCH_NODE_MEMORY" $given) }}
            - name: QUIDDITCH_NODE_MEMORY
              valueFrom:
                resourceFieldRef:
                  resource: requests.memory
            {{- end }}
            - name: QUIDDITCH_NODE_DATA_DIR
              value: /data/node
            - name: QUIDDITCH_NODE_LOG_LEVEL
              value: {{ .Values.logLevel }}
            {{- if $secret }}
            {{- range $key, $file := dict "CA" "ca.crt" "CERT" "$(QUIDDITCH_NODE_ID).crt" "KEY" "$(QUIDDITCH_NODE_ID).key" }}
            - name: QUIDDITCH_NODE_TLS_{{ $key }}_FILE
              value: /etc/quidditch/tls/{{ $file }}
            {{- end }}
            {{- if eq .Values.tls.mode "optional" }}
            - name: QUIDDITCH_NODE_TLS_PLAIN_TEXT_ROLES
              value: node,coordination
            {{- end }}
            {{- end }}
            {{- range $key, $value := $snapshotSettings }}
            {{- if and $value (not (has (print "QUIDDITCH_NODE_" $key) $given)) }}
            - name: QUIDDITCH_NODE_{{ $key }}
              value: {{ quote $value }}
            {{- end }}
            {{- end }}
            {{- with $data.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          startupProbe:
            httpGet: { path: /livez, port: http, scheme: {{ $scheme }} }
            periodSeconds: 1
            failureThreshold: 900
          livenessProbe:
            httpGet: { path: /livez, port: http, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          # A rolling update deletes the next pod as soon as this one is ready.
          readinessProbe:
            httpGet: { path: "/ready?copies=true", port: http, scheme: {{ $scheme }} }
            periodSeconds: 2
            timeoutSeconds: 5
          # Until the Service sends no more clients here.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "3"]
          resources:
            {{- toYaml $data.resources | nindent 12 }}
          {{- include "quidditch.containerSecurity" . | nindent 10 }}
          volumeMounts:
            - name: data
              mountPath: /data
            - name: tmp
              mountPath: /tmp
            {{- if $secret }}
            - name: tls
              mountPath: /etc/quidditch/tls
              readOnly: true
            {{- end }}
            {{- if $claim }}
            - name: snapshots
              mountPath: /snapshots
            {{- end }}
            {{- range $volume, $source := $s3Secrets }}
            {{- if $source }}
            - name: {{ $volume }}
              mountPath: /etc/quidditch/{{ $volume }}
              readOnly: true
            {{- end }}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- with $secret }}
        - name: tls
          secret:
            secretName: {{ . }}
            defaultMode: 288
        {{- end }}
        {{- with $claim }}
        - name: snapshots
          persistentVolumeClaim:
            claimName: {{ quote . }}
        {{- end }}
        {{- range $volume, $source := $s3Secrets }}
        {{- if $source }}
        - name: {{ $volume }}
          secret:
            secretName: {{ quote $source }}
            defaultMode: 288
        {{- end }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $data.storage.class }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ $data.storage.size }}
---
# The address for clients. Only pods whose copies are back are behind it.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "quidditch.dataSelector" . | nindent 4 }}
spec:
  selector:
    {{- include "quidditch.dataSelector" . | nindent 4 }}
  ports:
    - name: http
      port: 9200
      targetPort: http
---
# A name for each pod. It needs one to get its copies back, and so before it is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-peers
  labels:
    {{- include "quidditch.dataSelector" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "quidditch.dataSelector" . | nindent 4 }}
  ports:
    - name: grpc
      port: 9303
      targetPort: grpc
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels:
    {{- include "quidditch.dataSelector" . | nindent 4 }}
  {{- with $data.serviceAccountAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- if $data.zoneLabel }}
{{- $shared := printf "%s.%s" $name .Release.Namespace }}
---
# A pod reads its zone from the labels of its Kubernetes node.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $shared }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $shared }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $shared }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ quote .Release.Namespace }}
{{- end }}
{{- if not (include "quidditch.hasWebhook" .) }}
---
# Without the webhook, this is the only limit for evictions.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels:
    {{- include "quidditch.dataSelector" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "quidditch.dataSelector" . | nindent 6 }}
{{- end }}
{{- end }}
