{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "quidditch.name" . }}
  labels:
    {{- include "quidditch.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "quidditch.selector" . | nindent 6 }}
      app.kubernetes.io/component: api
  endpoints:
    - port: http
      path: /metrics
      interval: {{ .Values.serviceMonitor.interval }}
      {{- with include "quidditch.tlsSecret" . }}
      scheme: https
      tlsConfig:
        serverName: {{ include "quidditch.name" $ }}
        ca:
          secret:
            name: {{ . }}
            key: ca.crt
        cert:
          secret:
            name: {{ . }}
            key: tls.crt
        keySecret:
          name: {{ . }}
          key: tls.key
      {{- end }}
{{- end }}
