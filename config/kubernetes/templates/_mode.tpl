{{/* Which masters there are: "k8s" or "raft" to be true, else empty. */}}

{{- define "quidditch.mode" -}}
{{ eq .Values.controlPlane.mode "raft" | ternary "raft" "k8s" }}
{{- end }}

{{- define "quidditch.hasK8s" -}}
{{ if or .Values.controlPlane.k8s.enabled (eq (include "quidditch.mode" .) "k8s") }}yes{{ end }}
{{- end }}

{{- define "quidditch.hasRaft" -}}
{{ if or .Values.controlPlane.raft.enabled (eq (include "quidditch.mode" .) "raft") }}yes{{ end }}
{{- end }}

{{/* The Jobs for the masters need an account, and must be able to change the masters' Role. */}}
{{- define "quidditch.hasMasterJobs" -}}
{{ if .Values.serviceAccount.create }}yes{{ end }}
{{- end }}

{{/* Why this upgrade would stop the cluster, unless a Job changes the masters first. Else empty. */}}
{{- define "quidditch.risk" -}}
{{- $name := include "quidditch.name" . }}
{{- $k8s := lookup "apps/v1" "Deployment" .Release.Namespace $name }}
{{- $raft := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- /* Masters are ready only where the cluster is, and only while they are members. */}}
{{- $k8sReady := dig "status" "readyReplicas" 0 $k8s | int }}
{{- $raftReady := dig "status" "readyReplicas" 0 $raft | int }}
{{- $count := int .Values.controlPlane.raft.replicas }}
{{- if and $raft (not (include "quidditch.hasRaft" .)) (not $k8sReady) -}}
The masters of this release keep the cluster in Raft, and no master in Kubernetes mode is ready to go on with it. To keep it where it is, set controlPlane.mode=raft. To move it, see docs/kubernetes.md.
{{- else if and $k8s (not (include "quidditch.hasK8s" .)) (not $raftReady) -}}
The masters of this release keep the cluster in the Kubernetes API, and no master in Raft mode is ready to go on with it. To keep it where it is, set controlPlane.mode=k8s. To move it, see docs/kubernetes.md.
{{- else if and (eq (include "quidditch.mode" .) "raft") (le (mul 2 $count) $raftReady) -}}
{{ $raftReady }} Raft masters are ready, so {{ $count }} of them are no majority, and the cluster would stop. First remove the others with `quidditch-admin member remove`: see docs/kubernetes.md.
{{- end }}
{{- end }}

{{/* Rejects an upgrade that would stop the cluster, and that no Job makes safe. */}}
{{- define "quidditch.guardMode" -}}
{{- $risk := include "quidditch.risk" . }}
{{- if and $risk (or (eq .Values.controlPlane.mode "auto") (not (include "quidditch.hasMasterJobs" .))) }}
{{- $cause := include "quidditch.hasMasterJobs" . | empty | ternary "With serviceAccount.create=false, no Job changes the masters." "controlPlane.mode=auto starts no move, but k8s does." }}
{{- fail (printf "\n\n%s\n%s" $risk $cause) }}
{{- end }}
{{- if and (include "quidditch.hasK8s" .) (include "quidditch.hasRaft" .) }}
{{- $name := include "quidditch.name" . }}
{{- $k8sReady := lookup "apps/v1" "Deployment" .Release.Namespace $name | dig "status" "readyReplicas" 0 | int }}
{{- $raftReady := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "status" "readyReplicas" 0 | int }}
{{- $isRaft := eq (include "quidditch.mode" .) "raft" }}
{{- if $isRaft | ternary (and (gt $k8sReady 0) (eq $raftReady 0)) (gt $raftReady 1) }}
{{- $used := $isRaft | ternary "k8s" "raft" }}
{{- fail (printf "\n\nThese values would stop the masters that have the cluster. To keep it where it is, set controlPlane.mode=%s. To move it, set controlPlane.%s.enabled=false." $used $used) }}
{{- end }}
{{- end }}
{{- end }}
