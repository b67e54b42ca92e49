# Values of the chart, with their defaults. docs/kubernetes.md says which mode to choose.

# Name of the cluster; in Kubernetes mode its objects begin with it. Default: the release's name.
clusterName: ""

controlPlane:
  # Where the masters keep the cluster's state.
  #   k8s   in objects of the Kubernetes API. Masters are a Deployment without disks.
  #   raft  in a log of their own. Masters are a StatefulSet with a volume each.
  #   auto  the same as k8s, which is what a master in a pod without data and peers chooses itself.
  # An upgrade to k8s or raft moves the cluster there. auto never starts a move.
  mode: auto

  # The release of this chart, such as 0.6.0: a Job runs `upgrade finish` when all masters have it.
  # No rollback undoes that. The number of an earlier release has no effect.
  finishUpgrade: ""

  k8s:
    # In raft mode, true prepares a move by hand: the masters may write to the Kubernetes API, and
    # there is a Deployment without pods, to be scaled when they ask for it.
    enabled: false
    # 2 are enough, because there is no quorum among them.
    replicas: 3
    # A master takes 210 MiB with 10 000 shards and 490 MiB with 500 000.
    resources:
      requests:
        cpu: 250m
        memory: 512Mi
      limits:
        memory: 2Gi

  # Other names, from Quidditch's design documents, which win over those in `k8s`: `replicas`,
  # `resources.memory` (request and limit) and `resources.cpu` (request). `enabled` has no effect.
  # `raft.resources` accepts `memory` and `cpu`, too.
  operator: {}

  raft:
    # In k8s mode, true prepares a move by hand: one Raft master waits to take the cluster over.
    enabled: false
    # 3 survive the loss of one, 5 that of two. After a change, a Job adds or removes members.
    replicas: 3
    # false: the masters found the cluster, and the Job adds later ones. Once it exists, with true a
    # new master waits for `member add`, and with spare it adds itself as a spare (tls.mode=required).
    join: false
    resources:
      requests:
        cpu: 250m
        memory: 512Mi
      limits:
        memory: 2Gi
    storage:
      # Storage class of the volumes. Default: that of the Kubernetes cluster. Every write waits for
      # a sync of these disks.
      class: ""
      size: 8Gi
    # required: never two masters on one host. preferred: on a cluster with fewer hosts than masters.
    antiAffinity: required
    config:
      # Time between two signs of life of the leader. Default: 100ms.
      heartbeatInterval: ""
      # A follower that hears nothing for one to two of these calls an election. Default: 1s.
      electionTimeout: ""

dataNodes:
  # Number of pods with quidditch-node. Before a lower number applies, a Job empties the last pods.
  replicas: 0
  resources:
    requests:
      cpu: 500m
      memory: 1Gi
    limits:
      memory: 2Gi
  storage:
    class: ""
    size: 8Gi
  # required: never two data pods on one host. With preferred, one host can have all copies of a shard.
  antiAffinity: required
  # The label of Kubernetes nodes that has their zone. Reading it needs a ClusterRole. "": no zones.
  zoneLabel: topology.kubernetes.io/zone
  # With tls.existingSecret: a Secret with ca.crt, and with POD.crt and POD.key for each data pod.
  existingSecret: ""
  # Places for snapshots of documents. See docs/snapshots.md.
  snapshots:
    # A PersistentVolumeClaim with ReadWriteMany. The pods mount it at /snapshots.
    existingClaim: ""
    s3:
      # A Secret whose entry `keys` has the lines aws_access_key_id and aws_secret_access_key.
      keysSecret: ""
      # true: use the AWS role of the pods instead of keysSecret.
      findCredentials: false
      # Default: Amazon S3.
      endpoint: ""
      # Default: us-east-1.
      region: ""
      # A Secret with ca.crt, if the server has a private CA.
      caSecret: ""
  # For an AWS role, such as { eks.amazonaws.com/role-arn: ARN }.
  serviceAccountAnnotations: {}
  # More variables, such as QUIDDITCH_NODE_TIER. docs/configuration.md lists them.
  env: []
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}

evictions:
  # Allows the eviction of a data pod only if that is safe. It needs rights for the whole Kubernetes
  # cluster. auto: with dataNodes.replicas. true: also for the data pods of other charts alone.
  webhook: auto
  # Time for which the copies of an evicted or deleted data pod wait for its return.
  restartMinutes: 30

backup:
  # When to back up the cluster state, such as "0 * * * *". Backups contain no documents.
  schedule: ""
  keep: 48
  storage:
    class: ""
    size: 8Gi
  # A PersistentVolumeClaim to use instead of RELEASE-backups, which the chart creates.
  existingClaim: ""
  # For `helm install` in raft mode: the name of a backup on that volume, or newest.
  restore: ""

networkPolicy:
  # true: only the pods of this release, and those below, reach the masters and the data nodes.
  enabled: false
  # Peers as in a NetworkPolicy, such as [{ podSelector: { matchLabels: { app: shop } } }].
  # These reach the HTTP ports 9200 and 9400. The default is all pods of the namespace.
  clients:
    - podSelector: {}
  # These reach the gRPC ports 9301 and 9303, and 9400: Go coordination nodes, for example.
  nodes: []

image:
  # Built by `docker build -t REPOSITORY:TAG .` in the project's folder.
  repository: quidditch-master
  # Default: the version of the chart's program.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets, as [{ name: registry }].
  pullSecrets: []

tls:
  # true: Jobs create a CA, and issue and renew all certificates. existingSecret wins over this.
  issue: false
  # A Secret with the keys tls.crt, tls.key and ca.crt, as cert-manager makes it: docs/kubernetes.md has
  # its Certificate. Default: the masters speak plain text.
  existingSecret: ""
  # required: only who shows a certificate. optional: plain text, too, for the time of a switch.
  mode: required

# debug, info, warn or error.
logLevel: info

# More environment variables of the masters, as [{ name: QUIDDITCH_BIND_ADDR, value: "::" }], which a
# Kubernetes cluster without IPv4 needs. All of them are in config/master.yml.
env: []

# More volumes of the pods, and where the masters find them: certificates, for example.
volumes: []
volumeMounts: []

serviceAccount:
  # false: use an account that exists, with the rights that templates/account.yaml gives. No Job
  # then changes the mode or the Raft members.
  create: true
  # Default: the release's name and -master.
  name: ""

# Where masters and Jobs may run, and what is written on the masters.
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# For the Prometheus operator, which has to be installed.
serviceMonitor:
  enabled: false
  interval: 15s
  # Labels by which the operator's Prometheus finds it.
  labels: {}
