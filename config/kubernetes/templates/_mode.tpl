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

{{/*
Refuses an upgrade that takes away the masters of one mode before those of the other are ready: these
would begin an empty cluster. While a move is under way, masters are ready where the cluster lives.
*/}}
{{- define "quidditch.guardMode" -}}
{{- $name := include "quidditch.name" . }}
{{- $k8s := lookup "apps/v1" "Deployment" .Release.Namespace $name }}
{{- $raft := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and $raft (not (include "quidditch.hasRaft" .)) (not (dig "status" "readyReplicas" 0 $k8s)) }}
{{- fail "\n\nThe masters of this release keep the cluster in Raft, and no master in Kubernetes mode is ready to go on with it. To keep it where it is, set controlPlane.mode=raft. To move it, see docs/kubernetes.md. If these masters never had the cluster, uninstall the release and install it again." }}
{{- end }}
{{- if and $k8s (not (include "quidditch.hasK8s" .)) (not (dig "status" "readyReplicas" 0 $raft)) }}
{{- fail "\n\nThe masters of this release keep the cluster in the Kubernetes API, and no master in Raft mode is ready to go on with it. To keep it where it is, set controlPlane.mode=k8s. To move it, see docs/kubernetes.md. If these masters never had the cluster, uninstall the release and install it again." }}
{{- end }}
{{- end }}
