{{- define "quidditch.certificatePod" -}}
{{- $root := index . 0 -}}
metadata:
  labels:
    {{- include "quidditch.hookLabels" $root | nindent 4 }}
spec:
  restartPolicy: Never
  serviceAccountName: {{ index . 1 }}
  {{- include "quidditch.podBasics" (list $root $root.Values) | nindent 2 }}
  containers:
    - {{ include "quidditch.hookContainer" (list $root "certificates" (index . 2) false) | nindent 6 | trim }}
      volumeMounts:
        - name: tmp
          mountPath: /tmp
  volumes:
    - name: tmp
      emptyDir:
        medium: Memory
{{- end }}

{{- define "quidditch.hostsOf" -}}
{{- $service := index . 1 }}
{{- $namespace := (index . 0).Release.Namespace -}}
{{ $service }} {{ $service }}.{{ $namespace }} {{ $service }}.{{ $namespace }}.svc {{ $service }}.{{ $namespace }}.svc.cluster.local localhost
{{- end }}

{{- if include "quidditch.issuesTls" . }}
{{- $release := include "quidditch.release" . }}
{{- $master := include "quidditch.name" . }}
{{- $data := include "quidditch.dataName" . }}
{{- $nodes := list }}
{{- range until (include "quidditch.dataCount" . | int) }}
{{- $pod := printf "%s-%d" $data . }}
{{- $hosts := append (include "quidditch.hostsOf" (list $ $data) | splitList " ") (printf "%s.%s-peers.%s.svc" $pod $data $.Release.Namespace) }}
{{- $nodes = append $nodes (dict "stem" $pod "role" "node" "name" $pod "hosts" $hosts) }}
{{- end }}
{{- $holders := dict (printf "%s-nodes-tls" $release) $nodes }}
{{- $_ := set $holders (include "quidditch.tlsSecret" .) (list (dict "stem" "tls" "role" "master" "name" $master "hosts" (include "quidditch.hostsOf" (list . $master) | splitList " "))) }}
{{- $_ = set $holders (printf "%s-admin-tls" $release) (list (dict "stem" "tls" "role" "admin" "name" "admin" "hosts" list)) }}
{{- $_ = set $holders (printf "%s-hooks-tls" $release) (list (dict "stem" "tls" "role" "operator" "name" "hooks" "hosts" list)) }}
{{- $plan := dict "cluster" (include "quidditch.clusterName" .) "authoritySecret" (printf "%s-ca" $release) "holders" $holders }}
{{- $secrets := dict "apiGroups" (list "") "resources" (list "secrets") }}
{{- $rules := list (merge (dict "verbs" (list "create")) $secrets) (merge (dict "verbs" (list "get" "update") "resourceNames" (append (keys $holders | sortAlpha) $plan.authoritySecret)) $secrets) }}
{{- $events := "pre-install,pre-upgrade,pre-rollback" }}
# Issues the certificates before Helm starts pods. The Secrets outlive the release.
{{ include "quidditch.hookAccount" (list . (printf "%s-issue" $release) $rules $events) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $release }}-issue
  labels:
    {{- include "quidditch.hookLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 1
  template:
    {{- include "quidditch.certificatePod" (list . (printf "%s-issue" $release) $plan) | nindent 4 }}
---
{{ include "quidditch.hookAccount" (list . (printf "%s-renew" $release) (rest $rules) "") }}
---
# Masters and data nodes read a renewed certificate without a restart.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $release }}-renew
  labels:
    {{- include "quidditch.hookLabels" . | nindent 4 }}
spec:
  schedule: "17 3 * * *"
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      template:
        {{- include "quidditch.certificatePod" (list . (printf "%s-renew" $release) $plan) | nindent 8 }}
{{- end }}
