# Configuration of quidditch-node, read from --config FILE, otherwise from /etc/quidditch,
# $HOME/.quidditch or the current directory. Each commented-out key shows its default, or an example
# if it has none: remove the # to set it. Only `masters` is required. Flags and QUIDDITCH_NODE_*
# variables override this file. `quidditch-node config check` reports errors in it.

# Name of this node, unique in the cluster. Default: host name.
#node_id: data-1

# Addresses of the masters, with their gRPC ports. Required.
#masters: [master-1:9301, master-2:9301, master-3:9301]

# Directory for the documents.
#data_dir: /var/lib/quidditch/node

# Address to listen on for masters and other nodes. 0.0.0.0 means all addresses of the machine.
# Other machines cannot reach 127.0.0.1.
#bind_addr: 127.0.0.1

# Address that other machines use for this node. Default: bind_addr, or the address from which the
# node calls the masters.
#advertise_addr: data-1.example.org

# Port for masters, other nodes and Go coordination nodes; 0 selects a free port.
#grpc_port: 9303

# Address to listen on for clients. Without TLS, each host that reaches it can read and change all
# documents. Default: bind_addr with TLS, and loopback without.
#http_bind_addr: 0.0.0.0

# Port for clients, metrics and health checks; 0 selects a free port.
#http_port: 9200

# Address in _nodes, for clients that discover the nodes. Default: http_bind_addr, or the host for
# other nodes if that is a wildcard, with http_port.
#http_advertise_addr: search-1.example.org:9200

# Origins of web pages that can use the HTTP API. An origin has the form https://tools.example.org.
#http_cors_origins: []

# Zone of this node, to spread the copies of a shard over zones. Default: none.
#zone: zone-a

# Storage tier, for indices that prefer one. Default: none.
#tier: hot

# Further labels for allocation settings. Default: none.
#labels: [rack=r1]

# Maximum number of copies on this node; 0 means no limit.
#max_shards: 0

# Memory for which the node sizes its caches and budgets. Leave the rest to the system, which caches
# the files. 0 means the default. Default: the limit of the cgroup, otherwise a quarter of the
# machine and at least 1GiB.
#memory: 8GiB

# Number of cores for which the node sizes its pools of threads. Default: the number of cores, and
# at most one for each 512MiB of memory.
#threads: 8

# Maximum speed of all recoveries that this node receives.
#recovery_bytes_per_sec: 40MiB

# Minimum level of log lines.
#log_level: info

# Certificates of the accepted CAs; with this file, both ports require TLS.
#tls.ca_file: /etc/quidditch/node-tls/ca.crt

# Certificate of this node.
#tls.cert_file: /etc/quidditch/node-tls/tls.crt

# Private key of this certificate.
#tls.key_file: /etc/quidditch/node-tls/tls.key

# Serial numbers of revoked certificates.
#tls.revoked_file: /etc/quidditch/node-tls/revoked.txt

# Callers that can use the gRPC port without TLS: coordination, node. coordination allows the five
# calls of Go coordination nodes. node allows replication while the masters accept plain text, so
# that nodes can switch to TLS one at a time. Default: none.
#tls.plain_text_roles: [coordination]

# Folders that can contain snapshot repositories. All data nodes must share them. With systemd, list
# each one except /mnt/quidditch-snapshots in ReadWritePaths=. Default: none.
#path_repo: [/mnt/quidditch-snapshots]

# File with the keys for snapshots in S3. It has the lines aws_access_key_id = ID and
# aws_secret_access_key = KEY. New keys need no restart. For further clients, replace s3. with
# s3.client.NAME.. Default: none.
#s3.keys_file: /etc/quidditch/s3-keys

# Use the AWS role of the machine or pod instead of a file with keys. The node then reads AWS_*
# variables and ~/.aws, and calls metadata services.
#s3.find_credentials: false

# Address of the S3 server. Default: Amazon S3.
#s3.endpoint: https://s3.example.org

# Region of the buckets.
#s3.region: us-east-1

# Put the bucket into the path instead of the host name. Default: true with an endpoint.
#s3.path_style_access: true

# Certificates of the accepted CAs for the S3 server. Default: public CAs.
#s3.ca_file: /etc/quidditch/s3-ca.crt

# HTTP proxy for the requests to the S3 server. Default: none.
#s3.proxy: http://proxy.example.org:3128
