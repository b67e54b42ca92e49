# Three masters and three reference data nodes: docker compose -f config/docker-compose.yml up
# docker-compose.tls.yml adds TLS. Set BASE_IMAGE if the default base image is not available. See
# docs/docker.md.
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
  # container, requests from the host do not come from localhost.
  command: ["--http-writes", "--peers", "master-1:9300,master-2:9300,master-3:9300"]

x-data-node: &data-node
  <<: *image
  command:
    - --master=master-1:9301,master-2:9301,master-3:9301
    - --bind-addr=0.0.0.0
    - --data-dir=/data
  healthcheck:
    disable: true
  depends_on: [master-1, master-2, master-3]

services:
  master-1:
    <<: *master
    build:
      context: ..
      args:
        BASE: ${BASE_IMAGE:-node:24-bookworm-slim}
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
    entrypoint: [quidditch-devnode, --node-id=data-1, --advertise-addr=data-1]
    volumes: ["data-1:/data"]
  data-2:
    <<: *data-node
    hostname: data-2
    entrypoint: [quidditch-devnode, --node-id=data-2, --advertise-addr=data-2]
    volumes: ["data-2:/data"]
  data-3:
    <<: *data-node
    hostname: data-3
    entrypoint: [quidditch-devnode, --node-id=data-3, --advertise-addr=data-3]
    volumes: ["data-3:/data"]

volumes:
  master-1:
  master-2:
  master-3:
  data-1:
  data-2:
  data-3:
