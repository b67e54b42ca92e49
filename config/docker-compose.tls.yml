# Makes the cluster of docker-compose.yml require TLS, with certificates from a CA that it creates:
#   docker compose -f config/docker-compose.yml -f config/docker-compose.tls.yml up
x-tls-certificate: &certificate
  certificates: { condition: service_completed_successfully }

x-tls-master: &master
  depends_on: *certificate
  environment:
    QUIDDITCH_TLS_MODE: required
    QUIDDITCH_TLS_CA_FILE: /etc/quidditch/tls/ca.crt
    QUIDDITCH_TLS_CERT_FILE: /etc/quidditch/tls/tls.crt
    QUIDDITCH_TLS_KEY_FILE: /etc/quidditch/tls/tls.key
    QUIDDITCH_TLS_REVOKED_FILE: /etc/quidditch/tls/revoked.txt

x-tls-data-node: &data-node
  depends_on: *certificate
  # For quidditch-node and its health check. quidditch-devnode reads only the flags.
  environment:
    QUIDDITCH_NODE_TLS_CA_FILE: /etc/quidditch/tls/ca.crt
    QUIDDITCH_NODE_TLS_CERT_FILE: /etc/quidditch/tls/tls.crt
    QUIDDITCH_NODE_TLS_KEY_FILE: /etc/quidditch/tls/tls.key
    QUIDDITCH_NODE_TLS_REVOKED_FILE: /etc/quidditch/tls/revoked.txt
  command:
    - --master=master-1:9301,master-2:9301,master-3:9301
    - --bind-addr=0.0.0.0
    - --data-dir=/data
    - --ca=/etc/quidditch/tls/ca.crt
    - --cert=/etc/quidditch/tls/tls.crt
    - --key=/etc/quidditch/tls/tls.key

services:
  # Runs at each `up`, before the other services, and renews their certificates. Each service sees
  # only its own key; the key of the CA is in a volume that no other service mounts.
  certificates:
    image: quidditch-master:${QUIDDITCH_TAG:-local}
    pull_policy: never
    user: root
    working_dir: /authority
    entrypoint: [sh, -euc]
    command:
      - |
        test -e ca.key || quidditch-admin tls init --dir .
        for name in master-1 master-2 master-3; do
          quidditch-admin tls issue master $$name --dir . --host $$name --host localhost
        done
        for name in data-1 data-2 data-3; do
          quidditch-admin tls issue node $$name --dir . --host $$name --host localhost
        done
        quidditch-admin tls issue client admin --dir .
        chown -R quidditch master-? data-?
    healthcheck: { disable: true }
    volumes:
      - authority:/authority
      - tls-master-1:/authority/master-1
      - tls-master-2:/authority/master-2
      - tls-master-3:/authority/master-3
      - tls-data-1:/authority/data-1
      - tls-data-2:/authority/data-2
      - tls-data-3:/authority/data-3
  master-1: { <<: *master, volumes: ["tls-master-1:/etc/quidditch/tls:ro"] }
  master-2: { <<: *master, volumes: ["tls-master-2:/etc/quidditch/tls:ro"] }
  master-3: { <<: *master, volumes: ["tls-master-3:/etc/quidditch/tls:ro"] }
  data-1: { <<: *data-node, volumes: ["tls-data-1:/etc/quidditch/tls:ro"] }
  data-2: { <<: *data-node, volumes: ["tls-data-2:/etc/quidditch/tls:ro"] }
  data-3: { <<: *data-node, volumes: ["tls-data-3:/etc/quidditch/tls:ro"] }

volumes:
  authority:
  tls-master-1:
  tls-master-2:
  tls-master-3:
  tls-data-1:
  tls-data-2:
  tls-data-3:
