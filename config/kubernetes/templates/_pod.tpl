{{/*
What pods of both modes have in common. Each takes a list: the root, and the values of the mode, which
is "k8s" or "raft".
*/}}

{{- define "quidditch.podMetadata" -}}
{{- $root := index . 0 -}}
labels:
  {{- include "quidditch.selector" $root | nindent 2 }}
  quidditch.io/control-plane: {{ index . 1 }}
  {{- with $root.Values.podLabels }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- with $root.Values.podAnnotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- define "quidditch.podSpec" -}}
{{- $root := index . 0 -}}
serviceAccountName: {{ include "quidditch.accountName" $root }}
# A master stops within 2 s of the signal, which comes after preStop.
terminationGracePeriodSeconds: 10
{{ include "quidditch.podBasics" (list $root $root.Values) }}
{{- end }}

{{/* For every pod of the chart. Takes a list: the root, and the values that say where it may run. */}}
{{- define "quidditch.podBasics" -}}
{{- $root := index . 0 -}}
{{- $place := index . 1 -}}
# Else the variables of a Service named quidditch-grpc would look like settings.
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 9300
  runAsGroup: 9300
  fsGroup: 9300
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
{{- with $root.Values.image.pullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $place.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $place.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with $place.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- end }}

{{- define "quidditch.container" -}}
{{- $root := index . 0 -}}
{{- $mode := index . 1 -}}
name: master
{{ include "quidditch.image" $root }}
ports:
  - name: grpc
    containerPort: 9301
  - name: http
    containerPort: 9400
  {{- if eq $mode "raft" }}
  - name: raft
    containerPort: 9300
  {{- end }}
# A master without a leader is alive and not ready, because a restart would not help.
startupProbe:
  httpGet:
    path: /livez
    port: http
    {{- if include "quidditch.tlsSecret" $root }}
    scheme: HTTPS
    {{- end }}
  periodSeconds: 1
  failureThreshold: 120
livenessProbe:
  httpGet:
    path: /livez
    port: http
    {{- if include "quidditch.tlsSecret" $root }}
    scheme: HTTPS
    {{- end }}
  periodSeconds: 10
  timeoutSeconds: 5
readinessProbe:
  httpGet:
    path: /ready
    port: http
    {{- if include "quidditch.tlsSecret" $root }}
    scheme: HTTPS
    {{- end }}
  # After a move, clients wait until a master of the new mode is ready.
  periodSeconds: 1
  timeoutSeconds: 2
  failureThreshold: 4
# Until the Service sends nobody here any more.
lifecycle:
  preStop:
    exec:
      command: [sleep, "3"]
resources:
  {{- include "quidditch.resources" . | nindent 2 }}
{{ include "quidditch.containerSecurity" $root }}
{{- end }}

{{- define "quidditch.image" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end }}

{{/* Takes a list: the labels of the pods, and "required" or "preferred". */}}
{{- define "quidditch.antiAffinity" -}}
{{- $hosts := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (index . 0)) -}}
podAntiAffinity:
  {{- if eq (index . 1) "required" }}
  requiredDuringSchedulingIgnoredDuringExecution:
    {{- list $hosts | toYaml | nindent 4 }}
  {{- else }}
  preferredDuringSchedulingIgnoredDuringExecution:
    {{- list (dict "weight" 100 "podAffinityTerm" $hosts) | toYaml | nindent 4 }}
  {{- end }}
{{- end }}

{{- define "quidditch.containerSecurity" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{/* The environment up to where the modes differ; values.yaml's `env` comes last and wins. */}}
{{- define "quidditch.env" -}}
- name: QUIDDITCH_NODE_ID
  valueFrom:
    fieldRef:
      fieldPath: metadata.name
- name: QUIDDITCH_CLUSTER_NAME
  value: {{ include "quidditch.clusterName" . }}
- name: QUIDDITCH_LOG_LEVEL
  value: {{ .Values.logLevel }}
{{- if and (include "quidditch.hasData" .) (or (not (include "quidditch.tlsSecret" .)) (eq .Values.tls.mode "optional")) }}
# The data nodes forward the changes of their clients.
- name: QUIDDITCH_HTTP_WRITES
  value: "true"
{{- end }}
{{- if include "quidditch.tlsSecret" . }}
- name: QUIDDITCH_TLS_MODE
  value: {{ .Values.tls.mode }}
# For the masters, and for quidditch-admin in their pods.
{{- range $name, $file := dict "CA" "ca.crt" "CERT" "tls.crt" "KEY" "tls.key" }}
- name: QUIDDITCH_TLS_{{ $name }}_FILE
  value: /etc/quidditch/tls/{{ $file }}
- name: QUIDDITCH_ADMIN_{{ $name }}
  value: /etc/quidditch/tls/{{ $file }}
{{- end }}
{{- end }}
{{- end }}

{{/* Where the masters find their certificate; Kubernetes puts a renewed one in its place. */}}
{{- define "quidditch.volumeMounts" -}}
{{- if include "quidditch.tlsSecret" . }}
- name: tls
  mountPath: /etc/quidditch/tls
  readOnly: true
{{- end }}
{{- with .Values.volumeMounts }}
{{ toYaml . }}
{{- end }}
{{- end }}

{{- define "quidditch.volumes" -}}
{{- if include "quidditch.tlsSecret" . }}
- name: tls
  secret:
    secretName: {{ include "quidditch.tlsSecret" . }}
    # 0440: the group is the masters' own. They refuse a key that everybody may read.
    defaultMode: 288
{{- end }}
{{- with .Values.volumes }}
{{ toYaml . }}
{{- end }}
{{- end }}
