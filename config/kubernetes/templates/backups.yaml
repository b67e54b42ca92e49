{{- $release := include "quidditch.release" . }}
{{- $claim := (.Values.backup).existingClaim | default (printf "%s-backups" $release) }}
{{- with (.Values.backup).schedule }}
{{- $backup := $.Values.backup }}
{{- if not $backup.existingClaim }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  annotations:
    helm.sh/resource-policy: keep
spec:
  accessModes: [ReadWriteOnce]
  {{- with $backup.storage.class }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests:
      storage: {{ $backup.storage.size }}
---
{{- end }}
# Backups of the cluster state. They contain no documents.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $release }}-backup
  labels:
    {{- include "quidditch.hookLabels" $ | nindent 4 }}
spec:
  schedule: {{ quote . }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 2
      # A pod that cannot start would otherwise prevent all later backups.
      activeDeadlineSeconds: 1800
      template:
        metadata:
          labels:
            {{- include "quidditch.hookLabels" $ | nindent 12 }}
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          {{- include "quidditch.podBasics" (list $ $.Values) | nindent 10 }}
          containers:
            - name: backup
              {{- include "quidditch.image" $ | nindent 14 }}
              command: [quidditch-admin, backup, create, /backups, --keep={{ int $backup.keep }}]
              env:
                {{- include "quidditch.adminEnv" $ | nindent 16 }}
              {{- include "quidditch.containerSecurity" $ | nindent 14 }}
              volumeMounts:
                - name: backups
                  mountPath: /backups
                - name: tls
                  mountPath: /etc/quidditch/tls
                  readOnly: true
          volumes:
            - name: backups
              persistentVolumeClaim:
                claimName: {{ $claim }}
            {{- include "quidditch.clientTlsVolume" (list $ "admin") | nindent 12 }}
{{- end }}
{{- if and (.Values.backup).restore .Release.IsInstall }}
{{- if ne (include "quidditch.mode" .) "raft" }}
{{- fail "\n\nA backup is restored to Raft masters. Set controlPlane.mode=raft, and switch the mode afterwards." }}
{{- end }}
{{- $master := printf "%s-0" (include "quidditch.name" .) }}
{{- $storage := .Values.controlPlane.raft.storage }}
---
# The volume that the StatefulSet would create for its first master.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $master }}
  labels:
    {{- include "quidditch.selector" . | nindent 4 }}
    quidditch.io/control-plane: raft
  annotations:
    helm.sh/hook: pre-install
    # With the default policy, Helm would delete an existing volume. With this one, it fails.
    helm.sh/hook-delete-policy: hook-failed
spec:
  accessModes: [ReadWriteOnce]
  {{- with $storage.class }}
  storageClassName: {{ . }}
  {{- end }}
  resources:
    requests:
      storage: {{ $storage.size }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $release }}-restore
  labels:
    {{- include "quidditch.hookLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    metadata:
      labels:
        {{- include "quidditch.hookLabels" . | nindent 8 }}
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      {{- include "quidditch.podBasics" (list . .Values) | nindent 6 }}
      containers:
        - name: restore
          {{- include "quidditch.image" . | nindent 10 }}
          command:
            - sh
            - -ec
            # The names sort by time.
            - |
              ls /backups
              if [ "$0" = newest ]; then for file in /backups/*.backup; do :; done; else file=/backups/$0; fi
              exec quidditch-admin backup restore "$file"
            - {{ quote .Values.backup.restore }}
          env:
            - name: QUIDDITCH_NODE_ID
              value: {{ $master }}
            - name: QUIDDITCH_DATA_DIR
              value: /data/master
          {{- include "quidditch.containerSecurity" . | nindent 10 }}
          volumeMounts:
            - name: backups
              mountPath: /backups
            - name: data
              mountPath: /data
      volumes:
        - name: backups
          persistentVolumeClaim:
            claimName: {{ $claim }}
        - name: data
          persistentVolumeClaim:
            claimName: data-{{ $master }}
{{- end }}
