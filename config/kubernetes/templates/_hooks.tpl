{{/* What the pods that run quidditch-hooks have in common. */}}

{{/* Takes a list: the root, the task, its options, and whether it calls the masters. */}}
{{- define "quidditch.hookContainer" -}}
{{- $root := index . 0 -}}
name: {{ index . 1 }}
{{ include "quidditch.image" $root }}
command:
  - /usr/lib/quidditch-master/dist/quidditch-hooks
  - {{ index . 1 }}
  - {{ index . 2 | toJson | quote }}
terminationMessagePolicy: FallbackToLogsOnError
resources:
  requests:
    cpu: 10m
    memory: 96Mi
  limits:
    memory: 256Mi
{{ include "quidditch.containerSecurity" $root }}
{{- if index . 3 }}
env:
  {{- include "quidditch.adminEnv" $root | nindent 2 }}
{{- end }}
{{- end }}

{{- define "quidditch.adminEnv" -}}
- name: QUIDDITCH_ADMIN_ENDPOINT
  value: {{ include "quidditch.name" . }}:9301
{{- if include "quidditch.tlsSecret" . }}
{{- range $name, $file := dict "CA" "ca.crt" "CERT" "tls.crt" "KEY" "tls.key" }}
- name: QUIDDITCH_ADMIN_{{ $name }}
  value: /etc/quidditch/tls/{{ $file }}
{{- end }}
{{- end }}
{{- end }}

{{/*
The certificate with which a pod calls the masters. Takes a list: the root, and "hooks" or "admin".
Without TLS, the folder is empty.
*/}}
{{- define "quidditch.clientTlsVolume" -}}
{{- $root := index . 0 -}}
- name: tls
  {{- if include "quidditch.tlsSecret" $root }}
  secret:
    secretName: {{ $root.Values.tls.existingSecret | default (printf "%s-%s-tls" (include "quidditch.release" $root) (index . 1)) }}
    defaultMode: 288
  {{- else }}
  emptyDir: {}
  {{- end }}
{{- end }}

{{- define "quidditch.hookLabels" -}}
app.kubernetes.io/name: quidditch-hooks
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/*
An account with a Role. Takes a list: the root, the name, the rules, and the events of Helm during
which it exists. Without events, it always exists.
*/}}
{{- define "quidditch.hookAccount" -}}
{{- $name := index . 1 }}
{{- $metadata := dict "name" $name "labels" (include "quidditch.hookLabels" (index . 0) | fromYaml) }}
{{- with index . 3 }}
{{- $_ := set $metadata "annotations" (dict "helm.sh/hook" . "helm.sh/hook-weight" "-10" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded") }}
{{- end -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- toYaml $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- toYaml $metadata | nindent 2 }}
rules:
  {{- toYaml (index . 2) | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- toYaml $metadata | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
{{- end }}
