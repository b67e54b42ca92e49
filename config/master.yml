# Configuration of quidditch-master, read from --config FILE, otherwise from /etc/quidditch,
# $HOME/.quidditch or the current directory. Each commented-out key shows its default, or an example
# if it has none: remove the # to set it. Flags and QUIDDITCH_* variables override this file.
# `quidditch-master config check` reports errors in it. See docs/configuration.md.

# == Member ==

# Name of this member, unique in the cluster. Default: host name.
#node_id: master-1

# Data directory.
#data_dir: /var/lib/quidditch/master

# Free space in data_dir below which a leader transfers its leadership. If no other master has free
# space, changes are rejected, but reads continue. At least 2 log segments. Default: 256MiB, or two
# log segments if that is more.
#disk_low_bytes: 256MiB

# Minimum log level.
#log_level: info

# Format of the log lines on standard error.
#log_format: json

# == Cluster ==

# Raft addresses of all masters that form the cluster, including this one; with --join, the address
# of any member. Use the same list on every master. They form the cluster after all of them have
# responded. If the list is empty, the master forms a cluster of one. The list is also used to find
# members with new addresses.
#peers: [master-1:9300, master-2:9300, master-3:9300]

# Join an existing cluster: wait until a member adds this master; requires --peers. For a new member
# with an empty data directory. No effect afterwards. With spare, the master adds itself as a spare;
# this requires tls.raft.mode: required.
#cluster.join: false

# Name of the cluster.
#cluster_name: quidditch-cluster

# Zone of the machine; the votes of masters are spread over the zones. Default: none.
#cluster.zone: zone-a

# The only cluster that this member forms or joins. Default: random for a new cluster.
#cluster_uuid: 6f1c2b7e-1f0e-4b6a-9f4f-0d9a4f4f7a11

# Storage of the cluster state. raft uses the disks of the masters, and kubernetes the Kubernetes
# API. auto chooses by the environment of the master.
#control_plane_mode: raft

# == Addresses and ports ==

# Address to listen on. 0.0.0.0 means all addresses of the machine. Other machines cannot reach
# 127.0.0.1.
#bind_addr: 127.0.0.1

# Address that other machines use for this member. Default: bind_addr, or the first address of the
# machine.
#advertise_addr: master-1.example.org

# Port for other masters.
#raft_port: 9300

# Port of the gRPC API, for data and coordination nodes.
#grpc_port: 9301

# Port of the REST API, dashboard, metrics and health checks.
#http_port: 9400

# Accept changes over HTTP from other machines without a certificate or token. Changes from
# localhost are always accepted.
#http_writes: false

# Origins of web pages that can use the HTTP API. An origin has the form https://tools.example.org.
#http_cors_origins: []

# Address of the coordination nodes, shown in the error when a master rejects a search or a document
# request. Masters do not connect to it. Default: none.
#http.coordination_url: http://search.example.org:9200

# Ignored; accepted only so that older configurations still work.
#grpc_server: native

# == TLS ==

# Encryption of connections; optional also accepts plain text. tls.raft, tls.grpc and tls.http have
# the same keys for a single port, such as tls.grpc.mode. Their defaults are the values in tls.
#tls.mode: off

# Certificates of the accepted CAs.
#tls.ca_file: /etc/quidditch/tls/ca.crt

# Certificate of this master.
#tls.cert_file: /etc/quidditch/tls/tls.crt

# Private key of this certificate.
#tls.key_file: /etc/quidditch/tls/tls.key

# Serial numbers of revoked certificates.
#tls.revoked_file: /etc/quidditch/tls/revoked.txt

# Roles of clients that still connect in plain text after you enable TLS. If tls.grpc.mode is
# optional, the default is [coordination, node]. If it is required, only HTTP can still accept plain
# text, and the default is [reader]. Default: depends on tls.grpc.mode.
#security.plain_text_roles: [coordination, node]

# == Audit log ==

# File with a line for each requested change, accepted or rejected. Default: no audit log.
#audit.file: /var/log/quidditch/audit.log

# Size at which the file is renamed and a new one is started.
#audit.file_bytes: 64MiB

# Number of files to keep, including the current one.
#audit.files_count: 10

# Reject changes while the file cannot be written.
#audit.required: false

# == Raft ==

# Time between two heartbeats of the leader.
#raft.heartbeat_interval: 100ms

# Time without a heartbeat after which a follower starts an election. The wait is random, up to
# twice this time. Unless you set it, followers wait less while heartbeats are regular, and
# elections get more time on slow disks and links. This setting must be at least 3 heartbeat
# intervals.
#raft.election_timeout: 1s

# Maximum number of log entries in a message to a follower.
#raft.max_append_entries: 100

# Number of log entries after which a state snapshot is created.
#raft.snapshot_threshold: 10000

# Size of the log after which a state snapshot is created, even with few entries.
#raft.snapshot_size: 64MiB

# Size of a log file.
#raft.wal_segment_size: 64MiB

# == Kubernetes API ==

# Address of the Kubernetes API, as in a kubeconfig. Default: the API server of the pod.
#kubernetes_server: https://10.0.0.1:6443

# CA certificates for the API server. Default: the pod's CA; with kubernetes_server, the CAs of
# Node.js.
#kubernetes_ca_file: /etc/quidditch/kubernetes-ca.crt

# File with a bearer token. It is read again every minute. Default: the pod's token; with
# kubernetes_server, none.
#kubernetes_token_file: /etc/quidditch/kubernetes-token

# Namespace of the objects of the cluster. Their names start with cluster_name. Default: the pod's
# namespace, or default.
#kubernetes_namespace: search

# Take over the cluster from masters in Kubernetes mode. For the first Raft master after a move,
# with an empty data directory.
#cluster.from_kubernetes: false
