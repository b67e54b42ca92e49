{{/* Names and labels that several templates need. */}}

{{/* The start of the names of all objects of this release. */}}
{{- define "quidditch.release" -}}
{{ .Release.Name | trunc 40 | trimSuffix "-" }}
{{- end }}

{{- define "quidditch.name" -}}
{{ include "quidditch.release" . }}-master
{{- end }}

{{- define "quidditch.dataName" -}}
{{ include "quidditch.release" . }}-data
{{- end }}

{{/*
The volumes get these labels, too. They lack app.kubernetes.io/instance, with which operators delete
the volumes of the masters.
*/}}
{{- define "quidditch.dataSelector" -}}
app.kubernetes.io/name: quidditch-node
quidditch.io/data-node-of: {{ .Release.Name }}
{{- end }}

{{/* The name between the Raft masters' own names and the namespace. */}}
{{- define "quidditch.raftName" -}}
{{ include "quidditch.name" . }}-raft
{{- end }}

{{- define "quidditch.clusterName" -}}
{{ .Values.clusterName | default (.Release.Name | trunc 40 | trimSuffix "-") }}
{{- end }}

{{/* What the names of the cluster's objects begin with; as in src/master/kubernetes/client/paths.ts. */}}
{{- define "quidditch.clusterObjectName" -}}
{{- $cluster := include "quidditch.clusterName" . }}
{{- eq $cluster "quidditch-cluster" | ternary "quidditch" $cluster }}
{{- end }}

{{- define "quidditch.accountName" -}}
{{ .Values.serviceAccount.name | default (include "quidditch.name" .) }}
{{- end }}

{{- define "quidditch.selector" -}}
app.kubernetes.io/name: quidditch-master
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "quidditch.labels" -}}
{{ include "quidditch.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
{{- end }}
