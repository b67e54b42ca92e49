{{- if include "quidditch.hasWebhook" . }}
{{- $name := printf "%s-evictions" (include "quidditch.release" .) }}
{{- $host := printf "%s.%s.svc" $name .Release.Namespace }}
{{- $labels := include "quidditch.hookLabels" . | fromYaml | merge (dict "app.kubernetes.io/component" "evictions") }}
{{- $files := (lookup "v1" "Secret" .Release.Namespace $name).data }}
{{- if not $files }}
{{- $authority := genCA $name 3650 }}
{{- $issued := genSignedCert $name nil (list $host) 3650 $authority }}
{{- $files = dict "ca.crt" (b64enc $authority.Cert) "tls.crt" (b64enc $issued.Cert) "tls.key" (b64enc $issued.Key) }}
{{- end }}
{{- $options := dict "release" .Release.Name "restartMinutes" (.Values.evictions.restartMinutes | default 30) "folder" "/etc/quidditch/webhook" "port" 9443 }}
# Allows the eviction of a data pod only if the masters call its restart safe.
{{ include "quidditch.hookAccount" (list . $name (list (dict "apiGroups" (list "") "resources" (list "pods") "verbs" (list "get"))) "") }}
---
# Only the API server trusts this certificate.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels:
    {{- toYaml $labels | nindent 4 }}
data:
  {{- toYaml $files | nindent 2 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels:
    {{- toYaml $labels | nindent 4 }}
spec:
  # One process reviews the evictions in turn. While it is down, they wait.
  replicas: 1
  selector:
    matchLabels:
      {{- toYaml $labels | nindent 6 }}
  template:
    metadata:
      labels:
        {{- toYaml $labels | nindent 8 }}
      annotations:
        quidditch.io/certificate: {{ index $files "tls.crt" | sha256sum }}
    spec:
      serviceAccountName: {{ $name }}
      {{- include "quidditch.podBasics" (list . .Values) | nindent 6 }}
      containers:
        - {{ include "quidditch.hookContainer" (list . "webhook" $options true) | nindent 10 | trim }}
          ports:
            - name: https
              containerPort: 9443
          readinessProbe:
            httpGet: { path: /livez, port: https, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec:
                command: [sleep, "3"]
          volumeMounts:
            - name: tls
              mountPath: /etc/quidditch/tls
              readOnly: true
            - name: webhook
              mountPath: /etc/quidditch/webhook
              readOnly: true
      volumes:
        {{- include "quidditch.clientTlsVolume" (list . "hooks") | nindent 8 }}
        - name: webhook
          secret:
            secretName: {{ $name }}
            defaultMode: 288
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- toYaml $labels | nindent 4 }}
spec:
  selector:
    {{- toYaml $labels | nindent 4 }}
  ports:
    - name: https
      port: 443
      targetPort: https
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: {{ $name }}.{{ .Release.Namespace }}
  labels:
    {{- toYaml $labels | nindent 4 }}
webhooks:
  {{- range list "evictions" "deletions" }}
  - name: {{ . }}.hooks.quidditch.io
    admissionReviewVersions: [v1]
    sideEffects: NoneOnDryRun
    timeoutSeconds: 10
    clientConfig:
      caBundle: {{ index $files "ca.crt" }}
      service:
        name: {{ $name }}
        namespace: {{ quote $.Release.Namespace }}
        path: /review
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ quote $.Release.Namespace }}
    {{- if eq . "evictions" }}
    # An Eviction lacks the labels of its pod, so this webhook gets those of the whole namespace.
    failurePolicy: Fail
    rules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods/eviction]
    {{- if semverCompare ">=1.28.0-0" $.Capabilities.KubeVersion.Version }}
    matchConditions:
      - name: not-a-master-or-this-webhook
        expression: "!request.name.startsWith('{{ $name }}-') && !request.name.startsWith('{{ include "quidditch.name" $ }}-')"
    {{- end }}
    {{- else }}
    # Announces the restart, and lets a rolling update wait for a pod that is still away.
    failurePolicy: Ignore
    objectSelector:
      matchLabels:
        quidditch.io/data-node-of: {{ $.Release.Name }}
    rules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [pods]
    {{- end }}
  {{- end }}
{{- end }}
