# Three masters and three data nodes: docker compose -f config/docker-compose.yml up
# docker-compose.tls.yml adds TLS. Set BASE_IMAGE if the default base image is not available. See
# docs/install.md.
x-image: &image
  image: quidditch-master:${QUIDDITCH_TAG:-local}
  # Only the service master-1 builds the image, because parallel builds of one image conflict.
  pull_policy: never
  # Containers also restart after a reboot of the host. Docker ignores the exit status: a master
  # that exits with 78 (wrong configuration) or 79 (rejected data) keeps restarting until you
  # correct the cause in its log.
  restart: unless-stopped

x-master: &master
  <<: *image
  # The ports are published only to this host. --http-writes is still needed, because in a
  # container, requests from the host or from a data node do not come from localhost.
  command: ["--http-writes", "--peers", "master-1:9300,master-2:9300,master-3:9300"]

x-data-node: &data-node
  <<: *image
  # Earlier releases ran quidditch-devnode, whose volumes quidditch-node cannot read. Only
  # quidditch-node writes data-node.json. Both programs accept the flags in `command`.
  entrypoint:
    - sh
    - -euc
    - |
      set -- --node-id="$$QUIDDITCH_NODE_ID" --advertise-addr="$$QUIDDITCH_NODE_ID" "$$@"
      if [ -d /data/shards ] && [ ! -e /data/data-node.json ]; then
        echo "this volume is from quidditch-devnode, which keeps running; to delete all data and" \
          "switch to quidditch-node: docker compose down --volumes"
        exec quidditch-devnode "$$@"
      fi
      exec quidditch-node --http-bind-addr=0.0.0.0 "$$@"
    - data-node
  command:
    - --master=master-1:9301,master-2:9301,master-3:9301
    - --bind-addr=0.0.0.0
    - --data-dir=/data
  # quidditch-devnode has no health check.
  healthcheck:
    test: "[ -d /data/shards ] && [ ! -e /data/data-node.json ] || quidditch-node health"
  depends_on: [master-1, master-2, master-3]

x-node-settings: &settings # By default, each data node would plan with a quarter of this machine.
  QUIDDITCH_NODE_MEMORY: 1GiB
  # The data nodes share a volume for snapshots. `down --volumes` deletes it, too.
  QUIDDITCH_NODE_PATH_REPO: /snapshots
  # For S3, mount a file with keys that the user 9300 can read, and set these:
  # QUIDDITCH_NODE_S3_KEYS_FILE: /run/secrets/s3-keys
  # QUIDDITCH_NODE_S3_ENDPOINT: https://s3.example.org

services:
  master-1:
    <<: *master
    build:
      context: ..
      args:
        BASE: ${BASE_IMAGE:-node:26-bookworm-slim}
    hostname: master-1
    environment: { QUIDDITCH_NODE_ID: master-1, QUIDDITCH_ADVERTISE_ADDR: master-1 }
    volumes: ["master-1:/data"]
    ports: ["127.0.0.1:9301:9301", "127.0.0.1:9400:9400"]
  master-2:
    <<: *master
    hostname: master-2
    environment: { QUIDDITCH_NODE_ID: master-2, QUIDDITCH_ADVERTISE_ADDR: master-2 }
    volumes: ["master-2:/data"]
    ports: ["127.0.0.1:9311:9301", "127.0.0.1:9410:9400"]
  master-3:
    <<: *master
    hostname: master-3
    environment: { QUIDDITCH_NODE_ID: master-3, QUIDDITCH_ADVERTISE_ADDR: master-3 }
    volumes: ["master-3:/data"]
    ports: ["127.0.0.1:9321:9301", "127.0.0.1:9420:9400"]
  data-1:
    <<: *data-node
    hostname: data-1
    environment: { <<: *settings, QUIDDITCH_NODE_ID: data-1 }
    volumes: ["data-1:/data", "snapshots:/snapshots"]
    ports: ["127.0.0.1:9200:9200"]
  data-2:
    <<: *data-node
    hostname: data-2
    environment: { <<: *settings, QUIDDITCH_NODE_ID: data-2 }
    volumes: ["data-2:/data", "snapshots:/snapshots"]
    ports: ["127.0.0.1:9201:9200"]
  data-3:
    <<: *data-node
    hostname: data-3
    environment: { <<: *settings, QUIDDITCH_NODE_ID: data-3 }
    volumes: ["data-3:/data", "snapshots:/snapshots"]
    ports: ["127.0.0.1:9202:9200"]

volumes:
  master-1:
  master-2:
  master-3:
  data-1:
  data-2:
  data-3:
  snapshots:
