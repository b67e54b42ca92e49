{{/*
Values that need a computation. `helm upgrade --reuse-values` omits the defaults of values that the
earlier chart lacked, so each of these templates works without them, until one of them is set.
*/}}

{{- define "quidditch.guardDefaults" -}}
{{- $count := pick .Values "dataNodes" "evictions" "backup" "networkPolicy" | len }}
{{- if and (gt $count 0) (lt $count 4) }}
{{- fail "\n\nThe defaults of this chart's newer values are missing. Use --reset-then-reuse-values instead of --reuse-values." }}
{{- end }}
{{- end }}

{{- define "quidditch.dataCount" -}}
{{- include "quidditch.guardDefaults" . -}}
{{ (.Values.dataNodes).replicas | default 0 | int }}
{{- end }}

{{- define "quidditch.hasData" -}}
{{ if ne (include "quidditch.dataCount" .) "0" }}yes{{ end }}
{{- end }}

{{- define "quidditch.issuesTls" -}}
{{ if and .Values.tls.issue (not .Values.tls.existingSecret) }}yes{{ end }}
{{- end }}

{{/* The Secret of the masters. Empty without TLS. */}}
{{- define "quidditch.tlsSecret" -}}
{{ if include "quidditch.issuesTls" . }}{{ include "quidditch.release" . }}-masters-tls{{ else }}{{ .Values.tls.existingSecret }}{{ end }}
{{- end }}

{{/* The Secret of the data nodes. Empty without TLS. */}}
{{- define "quidditch.dataTlsSecret" -}}
{{ if include "quidditch.issuesTls" . }}{{ include "quidditch.release" . }}-nodes-tls{{ else }}{{ .Values.dataNodes.existingSecret }}{{ end }}
{{- end }}

{{/* The resources of the masters. Takes a list: the root, and "k8s" or "raft". */}}
{{- define "quidditch.resources" -}}
{{- $plane := (index . 0).Values.controlPlane }}
{{- $given := (index $plane (index . 1)).resources | default dict }}
{{- $short := eq (index . 1) "raft" | ternary $given (($plane.operator).resources | default dict) }}
{{- $all := omit $given "memory" "cpu" | deepCopy }}
{{- with $short.memory }}
{{- $all = mergeOverwrite $all (dict "requests" (dict "memory" .) "limits" (dict "memory" .)) }}
{{- end }}
{{- with $short.cpu }}
{{- $all = mergeOverwrite $all (dict "requests" (dict "cpu" .)) }}
{{- end }}
{{- toYaml $all }}
{{- end }}

{{- define "quidditch.hasWebhook" -}}
{{- $enabled := toString (.Values.evictions).webhook }}
{{- if or (eq $enabled "true") (and (eq $enabled "auto") (include "quidditch.hasData" .)) }}yes{{ end }}
{{- end }}
