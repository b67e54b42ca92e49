# Written by test/e2e/packaging/render.sh from the Helm chart. Change the chart, not this file.
# kubectl apply -f config/kubernetes/crds -f config/kubernetes/rendered/kubernetes.yaml
# sha256 of the chart: f0739048c1302ee8586df439d58c64c4b400d9aab2961d69937238cfe1030ac8
---
# Source: quidditch-master/templates/kubernetes-masters.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: quidditch-master
  labels:
    app.kubernetes.io/name: quidditch-master
    app.kubernetes.io/instance: quidditch
    app.kubernetes.io/version: "0.8.0"
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: quidditch-master
      app.kubernetes.io/instance: quidditch
      quidditch.io/control-plane: k8s
---
# Source: quidditch-master/templates/account.yaml
# The masters' account, with rights in its own namespace only.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: quidditch-master
  labels:
    app.kubernetes.io/name: quidditch-master
    app.kubernetes.io/instance: quidditch
    app.kubernetes.io/version: "0.8.0"
---
# Source: quidditch-master/templates/account.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quidditch-master
  labels:
    app.kubernetes.io/name: quidditch-master
    app.kubernetes.io/instance: quidditch
    app.kubernetes.io/version: "0.8.0"
rules:
  # What people see and change with kubectl, and what happened to it.
  - apiGroups: [quidditch.io]
    resources: [quidditchindices, quidditchnodes]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [quidditch.io]
    resources: [quidditchclusters]
    verbs: [list, watch, create, patch]
  - apiGroups: [quidditch.io]
    resources: [quidditchindices/status, quidditchnodes/status, quidditchclusters/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  # The state. Nothing is ever deleted from the log: its objects are written over.
  - apiGroups: [quidditch.io]
    resources: [quidditchlogs]
    verbs: [get, list, watch, create, update]
  - apiGroups: [quidditch.io]
    resources: [quidditchsnapshots, quidditchmasters]
    verbs: [get, list, create, update, delete]
  # A right to create cannot name its object. Only the cluster's own Lease may be changed.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  # Raft masters use this Lease to close a log that a restore of etcd has brought back.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [quidditch]
    verbs: [get, update]
---
# Source: quidditch-master/templates/account.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: quidditch-master
  labels:
    app.kubernetes.io/name: quidditch-master
    app.kubernetes.io/instance: quidditch
    app.kubernetes.io/version: "0.8.0"
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: quidditch-master
subjects:
  - kind: ServiceAccount
    name: quidditch-master
---
# Source: quidditch-master/templates/service.yaml
# The `master_addr` of data and coordination nodes, and where people ask. Only masters that are ready
# are behind it.
apiVersion: v1
kind: Service
metadata:
  name: quidditch-master
  labels:
    app.kubernetes.io/name: quidditch-master
    app.kubernetes.io/instance: quidditch
    app.kubernetes.io/version: "0.8.0"
    app.kubernetes.io/component: api
spec:
  selector:
    app.kubernetes.io/name: quidditch-master
    app.kubernetes.io/instance: quidditch
  ports:
    - name: grpc
      port: 9301
      targetPort: grpc
    - name: http
      port: 9400
      targetPort: http
---
# Source: quidditch-master/templates/kubernetes-masters.yaml
# Masters that keep the state in the Kubernetes API. They have no disks and no quorum.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: quidditch-master
  labels:
    app.kubernetes.io/name: quidditch-master
    app.kubernetes.io/instance: quidditch
    app.kubernetes.io/version: "0.8.0"
spec:
  replicas: 3
  # The old masters stay until new ones are ready: when the state's objects were deleted, only they
  # still have it. For the same reason none that is not ready is evicted.
  strategy:
    rollingUpdate:
      maxUnavailable: 0
      maxSurge: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: quidditch-master
      app.kubernetes.io/instance: quidditch
      quidditch.io/control-plane: k8s
  template:
    metadata:
      labels:
        app.kubernetes.io/name: quidditch-master
        app.kubernetes.io/instance: quidditch
        quidditch.io/control-plane: k8s
    spec:
      serviceAccountName: quidditch-master
      # A master stops within 2 s of the signal, which comes after preStop.
      terminationGracePeriodSeconds: 10
      # Else the variables of a Service named quidditch-grpc would look like settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 9300
        runAsGroup: 9300
        fsGroup: 9300
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: quidditch-master
              app.kubernetes.io/instance: quidditch
              quidditch.io/control-plane: k8s
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: quidditch-master
              app.kubernetes.io/instance: quidditch
              quidditch.io/control-plane: k8s
      containers:
        - name: master
          image: quidditch-master:0.8.0
          imagePullPolicy: IfNotPresent
          ports:
            - name: grpc
              containerPort: 9301
            - name: http
              containerPort: 9400
          # A master without a leader is alive and not ready, because a restart would not help.
          startupProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 1
            failureThreshold: 120
          livenessProbe:
            httpGet:
              path: /livez
              port: http
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet:
              path: /ready
              port: http
            # After a move, clients wait until a master of the new mode is ready.
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 4
          # Until the Service sends nobody here any more.
          lifecycle:
            preStop:
              exec:
                command: [sleep, "3"]
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 250m
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          env:
            - name: QUIDDITCH_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: QUIDDITCH_CLUSTER_NAME
              value: quidditch
            - name: QUIDDITCH_LOG_LEVEL
              value: info
            - name: QUIDDITCH_CONTROL_PLANE_MODE
              value: kubernetes
            - name: QUIDDITCH_ADVERTISE_ADDR
              valueFrom:
                fieldRef:
                  fieldPath: status.podIP
