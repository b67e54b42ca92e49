{{/* Takes a list: the root, the task, its options, and Helm's events. */}}
{{- define "quidditch.mastersJob" -}}
{{- $root := index . 0 }}
{{- $task := index . 1 }}
{{- $name := printf "%s-%s" (include "quidditch.release" $root) $task }}
{{- $labels := include "quidditch.hookLabels" $root | fromYaml | merge (dict "app.kubernetes.io/component" $task) }}
{{- $container := include "quidditch.hookContainer" (list $root $task dict true) | fromYaml }}
{{- /* The image of release 0.5 lacks the program. Its upgrades pass as long as they have no risk. */}}
{{- $problem := eq $task "finish-upgrade" | ternary "Set image.tag to the release that you finish." (include "quidditch.risk" $root) }}
{{- $script := "[ ! -e \"$1\" ] || exec \"$@\"; echo \"This image has no quidditch-hooks. $0\"; [ -z \"$0\" ]" }}
{{- /* Kubernetes would expand the variables in the manifests. */}}
{{- $options := index . 2 | toJson | replace "$" "$$" }}
{{- $_ := set $container "command" (list "sh" "-c" $script $problem (first $container.command) $task $options) -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels:
    {{- toYaml $labels | nindent 4 }}
  annotations:
    helm.sh/hook: {{ index . 3 }}
    helm.sh/hook-weight: "2"
    # The Job stays, because its log has the reason for a rejection.
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels:
        {{- toYaml $labels | nindent 8 }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ $name }}
      {{- include "quidditch.podBasics" (list $root $root.Values) | nindent 6 }}
      containers:
        - {{ toYaml $container | nindent 10 | trim }}
          volumeMounts:
            - name: tls
              mountPath: /etc/quidditch/tls
              readOnly: true
      volumes:
        {{- include "quidditch.clientTlsVolume" (list $root "admin") | nindent 8 }}
{{- end }}

{{- $name := include "quidditch.name" . }}
{{- $raftName := include "quidditch.raftName" . }}
{{- $release := include "quidditch.release" . }}
{{- $mode := include "quidditch.mode" . }}
{{- $raft := .Values.controlPlane.raft }}
{{- $keepsBoth := and (include "quidditch.hasK8s" .) (include "quidditch.hasRaft" .) | empty | not }}
{{- $plan := dict "release" .Release.Name "name" $name "mode" $mode "keepsBoth" $keepsBoth "manifests" list }}
{{- $_ := set $plan "mayMove" (ne .Values.controlPlane.mode "auto") }}
{{- $_ = set $plan "raftCount" (int $raft.replicas) }}
{{- $_ = set $plan "addsMembers" (not $raft.join) }}
{{- $workloads := dict "apiGroups" (list "apps") "resources" (list "statefulsets" "deployments") "resourceNames" (list $name) }}
{{- $companions := dict "apiGroups" (list "") "resources" (list "configmaps" "services") "resourceNames" (list $raftName) }}
{{- $pods := dict "apiGroups" (list "") "resources" (list "pods" "persistentvolumeclaims") }}
{{- $reads := list (merge (dict "verbs" (list "get")) $workloads) (merge (dict "verbs" (list "get")) $companions) (merge (dict "verbs" (list "list")) $pods) }}

{{- /* Without Kubernetes, as in `helm template`, nothing says whether the masters change. */}}
{{- $isConnected := lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}
{{- if and (include "quidditch.hasMasterJobs" .) (or $isConnected .Release.IsUpgrade) }}
{{- $rules := $reads }}
{{- $manifests := list }}
{{- $files := eq $mode "raft" | ternary (list "raft-masters") (list "account" "kubernetes-masters") }}
{{- range $files }}
{{- range include (printf "%s/%s.yaml" $.Template.BasePath .) $ | splitList "\n---\n" }}
{{- $one := fromYaml . }}
{{- if has $one.kind (list "StatefulSet" "ConfigMap" "Service" "Deployment" "Role") }}
{{- $manifests = append $manifests $one }}
{{- end }}
{{- /* Kubernetes lets the Job grant only rights that it has. */}}
{{- if eq $one.kind "Role" }}
{{- $role := dict "apiGroups" (list "rbac.authorization.k8s.io") "resources" (list "roles") "resourceNames" (list $one.metadata.name) "verbs" (list "patch") }}
{{- $rules = concat $rules $one.rules (list $role) }}
{{- end }}
{{- end }}
{{- end }}
{{- $names := list }}
{{- range until 9 }}
{{- $names = concat $names (list (printf "%s-%d" $name .) (printf "data-%s-%d" $name .)) }}
{{- end }}
{{- range list $workloads $companions }}
{{- $rules = append $rules (merge (dict "verbs" (list "create" "patch" "delete")) .) }}
{{- end }}
{{- $rules = append $rules (merge (dict "verbs" (list "patch" "delete") "resourceNames" $names) $pods) }}

{{- $set := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $deployment := lookup "apps/v1" "Deployment" .Release.Namespace $name }}
{{- $own := eq $mode "raft" | ternary $set $deployment }}
{{- $other := eq $mode "raft" | ternary $deployment $set }}
{{- $earlier := lookup "batch/v1" "Job" .Release.Namespace (printf "%s-change-masters" $release) }}
{{- $isResized := and $set (eq $mode "raft") (ne (int $set.spec.replicas) $plan.raftCount) }}
{{- $isUnfinished := or (dig "status" "active" 0 $earlier) (dig "metadata" "annotations" "quidditch.io/first-new-volume" "" $set) }}
{{- $isDue := or (not $isConnected) (and $other (or (not $keepsBoth) (not $own))) $isResized $isUnfinished }}
{{- $events := empty $isDue | ternary "pre-rollback" "pre-upgrade,pre-rollback" }}
# Moves the cluster, or changes its Raft members, before Helm removes pods.
{{ include "quidditch.hookAccount" (list . (printf "%s-change-masters" $release) $rules $events) }}
---
{{ include "quidditch.mastersJob" (list . "change-masters" (merge (dict "manifests" $manifests) $plan) $events) }}
{{- end }}

{{- with .Values.controlPlane.finishUpgrade }}
{{- if eq . $.Chart.AppVersion }}
---
# Runs `upgrade finish` when all masters have the new release.
{{ include "quidditch.hookAccount" (list $ (printf "%s-finish-upgrade" $release) $reads "post-upgrade") }}
---
{{ include "quidditch.mastersJob" (list $ "finish-upgrade" (merge (dict "finishes" .) $plan) "post-upgrade") }}
{{- else if semverCompare (printf ">%s" $.Chart.AppVersion) . }}
{{- fail (printf "\n\ncontrolPlane.finishUpgrade is %s, but this chart installs release %s." . $.Chart.AppVersion) }}
{{- end }}
{{- end }}
