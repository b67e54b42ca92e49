#!/usr/bin/env bash
# The cluster of docs/install.md by a real Docker engine and today's Compose, each command as the
# page says it: the image is built, the leader's container is killed, data is kept, TLS follows.
# Ends with 0 = all passed, 1 = a check failed, 77 = left out, with the reason.
# The engine, its containers and their network are in namespaces that end with this script, so no
# other engine and no port of this machine is touched. QUIDDITCH_CACHE names the folder where the
# image's layers and everything that had to be fetched are kept.
set -euo pipefail

project=$(cd "$(dirname "$0")/../../.." && pwd)
cache=${QUIDDITCH_CACHE:-/var/tmp/quidditch}
node=$(echo "$project"/node_modules/node-linux-*/bin/node)
for part in checks isolated engine; do . "$project/test/e2e/packaging/$part.sh"; done

outside() {
  [ "$(id -u)" = 0 ] || left_out "needs root"
  for program in dockerd docker iptables unshare mmdebstrap npm curl; do
    command -v "$program" > /dev/null || left_out "$program is not installed"
  done
  for part in debian-root docker-parts; do
    "$project/test/e2e/packaging/$part.sh" "$cache" || left_out "a part could not be fetched"
  done
  run_isolated "$0" "$cache"
}
left_out() {
  echo "compose.sh: left out: $*"
  exit 77
}

inside() {
  work=$1
  start_engine
  mkdir "$work/clone"
  tar -c -C "$project" --exclude=./node_modules --exclude=./dist --exclude=./.git . |
    tar -x -C "$work/clone"
  cd "$work/clone"
  # In the shell of the page's reader.
  typed=(env "DOCKER_HOST=$DOCKER_HOST" "DOCKER_CONFIG=$DOCKER_CONFIG" "PATH=$PATH")
  trap stop_all EXIT
  the_page
  if [ "$failed" = 0 ]; then echo "all passed"; else
    docker compose logs --no-color --tail 30 2>&1 | cut -c 1-300 || true
    echo "some failed"
  fi
  exit "$failed"
}
stop_all() {
  docker compose down --volumes --timeout 5 > /dev/null 2>&1 || true
  kill -TERM "$engine"
  wait "$engine" || true
}

green() { # PORT COPIES
  local said
  said=$(curl -fsS --max-time 2 "${certificate[@]}" "$scheme://localhost:$1/_cluster/health" \
    2> /dev/null) && grep -q '"status":"green"' <<< "$said" &&
    grep -q '"number_of_data_nodes":3' <<< "$said" && grep -q "\"active_shards\":$2," <<< "$said"
}
# The ports that the page names.
http_of() { case $1 in master-1) echo 9400 ;; master-2) echo 9410 ;; master-3) echo 9420 ;; esac; }
in_master() { docker compose exec -T master-1 "$@"; }
container_of() { docker compose ps --all --quiet "$1"; }
leader() { # SEEN_BY
  docker compose exec -T "$1" quidditch-admin member list 2> /dev/null |
    awk '/ leader / { print $1 }'
}
another_leads() { # SEEN_BY THAN
  local now
  now=$(leader "$1") && [ -n "$now" ] && [ "$now" != "$2" ]
}

has_document() { # PORT
  curl -fsS --max-time 5 "${certificate[@]}" "$scheme://localhost:$1/books/_doc/1" |
    grep -q '"title":"Treasure Island"'
}
takes_no_plain_text() { ! curl -fsS --max-time 2 http://localhost:9400/ready 2> /dev/null; }

the_page() {
  docker compose version
  docker version --format 'Docker Engine {{.Server.Version}}'
  docker image rm --force quidditch-master:local > /dev/null 2>&1 || true
  scheme=http certificate=()

  export COMPOSE_FILE=config/docker-compose.yml
  check "the first start" quietly \
    "$node" test/support/run-block.mjs docs/install.md "exec master-1" -- "${typed[@]}"
  check "is green" within 60 green 9400 6
  [ "$failed" = 0 ] || {
    docker inspect --format '{{json .State.Health}}' "$(container_of master-1)"
    return 0
  }
  check "has stored the document" has_document 9202
  check "creates a missing index" quietly curl -fsS http://localhost:9200/notes/_doc \
    -H content-type:application/json -d '{}'
  check "deletes it" quietly curl -fsS -X DELETE http://localhost:9200/notes
  check "runs as a user of its own" [ "$(in_master id -un)" = quidditch ]
  check "process 1 is the daemon" \
    [ "$(in_master cat /proc/1/cmdline | tr '\0' ' ' | cut -d' ' -f1)" = quidditch-master ]

  local old other
  old=$(leader master-1)
  case $old in master-1) other=master-2 ;; *) other=master-1 ;; esac
  docker kill --signal KILL "$(container_of "$old")" > /dev/null
  check "another one leads after $old was killed" within 20 another_leads "$other" "$old"
  check "changes go on without it" \
    docker compose exec -T "$other" quidditch-admin index create films --shards 3 --replicas 1
  docker start "$(container_of "$old")" > /dev/null
  check "it comes back, and all is green" within 60 green "$(http_of "$old")" 12

  docker compose stop --timeout 60 > /dev/null 2>&1
  local master code
  for master in master-1 master-2 master-3; do
    code=$(docker inspect --format '{{.State.ExitCode}}' "$(container_of "$master")")
    check "$master has stopped with $code" [ "$code" = 0 ]
  done
  check "is taken down" quietly "$node" test/support/run-block.mjs docs/install.md "compose down" \
    -- "${typed[@]}" "COMPOSE_FILE=$COMPOSE_FILE"

  # The data of the cluster without TLS is still there.
  export COMPOSE_FILE=$COMPOSE_FILE:config/docker-compose.tls.yml
  check "starts with TLS" quietly \
    "$node" test/support/run-block.mjs docs/install.md "certificates:" -- "${typed[@]}"
  scheme=https
  certificate=(--cacert quidditch-tls/ca.crt --cert quidditch-tls/tls.crt
    --key quidditch-tls/tls.key)
  check "is green with TLS, and has kept its data" within 60 green 9410 12
  check "has kept the document" has_document 9200
  check "takes no plain text" takes_no_plain_text
  local folder=/etc/quidditch/tls old_certificate
  check "keeps keys to itself" [ "$(in_master stat -c '%U %a' $folder/tls.key)" = "quidditch 600" ]
  old_certificate=$(in_master cat $folder/tls.crt)
  check "starts again" quietly docker compose up --detach --wait
  check "has a new certificate then" [ "$(in_master cat $folder/tls.crt)" != "$old_certificate" ]
  check "the image is built alone" quietly \
    "$node" test/support/run-block.mjs docs/install.md "docker build" -- "${typed[@]}"
}

case ${1:-} in
  inside) inside "$2" ;;
  *) outside ;;
esac
