{{- $name := include "quidditch.dataName" . }}
{{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if or (include "quidditch.hasData" .) (eq (dig "metadata" "labels" "quidditch.io/data-node-of" "" $installed) .Release.Name) }}
{{- $account := printf "%s-drain" (include "quidditch.release" .) }}
{{- $scale := dict "name" $name "count" (include "quidditch.dataCount" . | int) }}
{{- $rule := dict "apiGroups" (list "apps") "resources" (list "statefulsets") "resourceNames" (list $name) "verbs" (list "get") }}
# Empties data nodes before Helm removes their pods, and lets the masters forget them afterwards.
{{ include "quidditch.hookAccount" (list . $account (list $rule) "pre-upgrade,pre-rollback") }}
{{- range $task, $events := dict "drain" "pre-upgrade,pre-rollback" "forget" "post-upgrade,post-rollback" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "quidditch.release" $ }}-{{ $task }}
  labels:
    {{- include "quidditch.hookLabels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-weight: "1"
    # The Job stays, because its log has the reason for a rejection.
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- include "quidditch.hookLabels" $ | nindent 8 }}
    spec:
      restartPolicy: Never
      {{- if eq $task "drain" }}
      serviceAccountName: {{ $account }}
      {{- else }}
      automountServiceAccountToken: false
      {{- end }}
      {{- include "quidditch.podBasics" (list $ $.Values) | nindent 6 }}
      containers:
        - {{ include "quidditch.hookContainer" (list $ $task $scale true) | nindent 10 | trim }}
          volumeMounts:
            - name: tls
              mountPath: /etc/quidditch/tls
              readOnly: true
      volumes:
        {{- include "quidditch.clientTlsVolume" (list $ "hooks") | nindent 8 }}
{{- end }}
{{- end }}
