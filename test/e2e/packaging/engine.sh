# shellcheck shell=bash
# A Docker engine of its own in namespaces made by isolated.sh, for a script that has `work`, the
# folder that goes with it, and `cache`, where layers are kept.

start_engine() {
  ip link set lo up
  export DOCKER_HOST=unix://$work/docker.sock DOCKER_CONFIG=$work/config
  mkdir "$DOCKER_CONFIG"
  ln -s "$cache/cli-plugins" "$DOCKER_CONFIG/cli-plugins"
  # The engine fails over a network that it was making when an earlier run was ended.
  rm -rf "$cache/docker/network"
  dockerd --host "$DOCKER_HOST" --data-root "$cache/docker" --exec-root "$work/exec" \
    --cgroup-parent "/$(basename "$work")" --pidfile "$work/docker.pid" > "$work/docker.log" 2>&1 &
  engine=$!
  within 60 engine_answers || {
    tail -n 20 "$work/docker.log"
    left_out "the Docker engine does not start"
  }
  # Of a run that was ended.
  docker ps --all --quiet | xargs -r docker rm --force > /dev/null
  docker volume ls --quiet | xargs -r docker volume rm > /dev/null
  make_base
}
engine_answers() { docker info > /dev/null 2>&1; }

# Stands for the image that the Dockerfile begins with: Debian, the Node with npm that this machine
# has, and npm's cache.
make_base() {
  local base=node:26-bookworm-slim npm_cache root=$work/root
  npm_cache=$(echo "$cache"/npm-*)
  if [ "$(docker image inspect --format '{{.Comment}}' "$base" 2> /dev/null)" = "$npm_cache" ]; then
    return 0
  fi
  echo "making the base image"
  cp -a "$cache/debian" "$root"
  mkdir -p "$root/usr/lib/node_modules"
  cp "$(readlink -f "$(command -v node)")" "$root/usr/bin/node"
  cp -a "$(dirname "$(readlink -f "$(command -v npm)")")/.." "$root/usr/lib/node_modules/npm"
  ln -s ../lib/node_modules/npm/bin/npm-cli.js "$root/usr/bin/npm"
  cp -a "$npm_cache/cache" "$root/npm-cache"
  tar -c -C "$root" . | docker import --change "ENV npm_config_cache=/npm-cache" \
    --change "ENV npm_config_offline=true" --message "$npm_cache" - "$base" > /dev/null
  rm -rf "$root"
}

