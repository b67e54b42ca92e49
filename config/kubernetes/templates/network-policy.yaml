{{- if (.Values.networkPolicy).enabled }}
{{- $masters := dict "podSelector" (dict "matchLabels" (include "quidditch.selector" . | fromYaml)) }}
{{- $hooks := dict "podSelector" (dict "matchLabels" (include "quidditch.hookLabels" . | fromYaml)) }}
{{- $data := dict "podSelector" (dict "matchLabels" (dict "quidditch.io/data-node-of" .Release.Name)) }}
{{- $nodes := concat (list $masters $data) (.Values.networkPolicy.nodes | default list) }}
{{- $clients := .Values.networkPolicy.clients | default list }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "quidditch.name" . }}
  labels:
    {{- include "quidditch.labels" . | nindent 4 }}
spec:
  {{- toYaml $masters | nindent 2 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 9300 }]
      from:
        {{- list $masters | toYaml | nindent 8 }}
    - ports: [{ port: 9301 }]
      from:
        {{- append $nodes $hooks | toYaml | nindent 8 }}
    - ports: [{ port: 9400 }]
      from:
        {{- concat $nodes $clients | toYaml | nindent 8 }}
{{- if include "quidditch.hasData" . }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "quidditch.dataName" . }}
  labels:
    {{- include "quidditch.dataSelector" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "quidditch.dataSelector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{ port: 9303 }]
      from:
        {{- toYaml $nodes | nindent 8 }}
    {{- /* An empty list would admit everybody. */}}
    {{- with $clients }}
    - ports: [{ port: 9200 }]
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
{{- end }}
{{- end }}
