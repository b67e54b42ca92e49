#!/usr/bin/env bash
# A real Kubernetes API server with etcd behind it, for tests, on loopback only. No kubelet,
# scheduler or controllers: objects are stored, validated, watched and guarded by RBAC; pods never
# run.
#
#   apiserver.sh find                 print the path of kube-apiserver; the first call installs it,
#                                     etcd and kubectl from conda-forge, with micromamba
#   apiserver.sh start DIR [PART]     start both, or only PART: etcd or api; DIR keeps all files
#   apiserver.sh stop DIR [PART]      end them with SIGTERM
#   apiserver.sh kill DIR [PART]      the same with SIGKILL
#   apiserver.sh install DIR          install the project's CustomResourceDefinitions with kubectl
#
# After `start`, DIR/port and DIR/etcd.port have the ports, DIR/certs/apiserver.crt the certificate,
# DIR/admin.token the token of a user who may do everything, and DIR/kubeconfig is for kubectl.
#
# Environment: QUIDDITCH_API_SERVER (path of kube-apiserver),
# API_FLAGS and ETCD_FLAGS (more flags),
# OWNER (a PID: when that process exits, both servers are killed and DIR is removed).
set -euo pipefail

conda_packages=(kubernetes-server=1.34 kubernetes-client=1.34 etcd=3)
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../../.." && pwd)
verb=${1:-help}
dir=${2:-}
dir=${dir%/}
part=${3:-}

say() { echo "apiserver.sh: $*" >&2; }

find_apiserver() {
  if [ -z "${QUIDDITCH_API_SERVER:-}" ]; then
    "$here/../conda-program.sh" kube-apiserver "${conda_packages[@]}"
  elif [ -x "$QUIDDITCH_API_SERVER" ]; then
    echo "$QUIDDITCH_API_SERVER"
  else
    say "$QUIDDITCH_API_SERVER is not a program; to install one, unset QUIDDITCH_API_SERVER"
    return 1
  fi
}

# Sets `binary` to kube-apiserver. Puts its folder first on the PATH, for etcd and kubectl.
locate_programs() {
  binary=$(find_apiserver)
  PATH=$(dirname "$binary"):$PATH
  if ! command -v etcd > /dev/null; then
    say "there is no etcd beside $binary or on the PATH; to install one, unset QUIDDITCH_API_SERVER"
    return 1
  fi
}

# Prints a port below the ephemeral range that refuses connections.
free_port() {
  local port
  for _ in $(seq 100); do
    port=$((20000 + RANDOM % 12000))
    if ! (exec 3<> "/dev/tcp/127.0.0.1/$port") 2> /dev/null; then
      echo "$port"
      return 0
    fi
  done
  say "no free port found"
  return 1
}

saved_port() { # saved_port FILE: prints the port in DIR/FILE; the first call chooses and saves it
  [ -s "$dir/$1" ] || free_port > "$dir/$1"
  cat "$dir/$1"
}

launch() { # launch NAME COMMAND...: starts COMMAND in the background; writes DIR/NAME.pid
  local name=$1
  shift
  (
    # The background process must not inherit the caller's open files, especially locks.
    for fd in "/proc/$BASHPID/fd"/*; do
      fd=${fd##*/}
      if [ "$fd" -gt 2 ]; then eval "exec $fd>&-"; fi
    done
    exec setsid "$@" >> "$dir/$name.log" 2>&1 < /dev/null
  ) &
  echo $! > "$dir/$name.pid"
}

is_running() { # is_running NAME: also checks the command line, as PIDs are reused
  local pid
  pid=$(cat "$dir/$1.pid" 2> /dev/null) || return 1
  tr '\0' ' ' < "/proc/$pid/cmdline" 2> /dev/null | grep -qF -- "$dir/"
}

end_process() { # end_process NAME SIGNAL: sends KILL if the process still runs after 10 s
  if is_running "$1"; then
    local pid
    pid=$(cat "$dir/$1.pid")
    # Resumes the process first, because a paused one reacts only to KILL.
    kill -CONT "$pid" 2> /dev/null || true
    kill "-$2" "$pid" 2> /dev/null || true
    for _ in $(seq 100); do
      is_running "$1" || break
      sleep 0.1
    done
    if is_running "$1"; then kill -KILL "$pid" 2> /dev/null || true; fi
  fi
  rm -f "$dir/$1.pid"
}

wait_for() { # wait_for NAME COMMAND...: retries COMMAND; fails if NAME exits, or after 600 tries
  local name=$1
  shift
  for _ in $(seq 600); do
    if "$@" > /dev/null 2>&1; then return 0; fi
    # Not is_running: a process that was just launched may not have its command line yet.
    kill -0 "$(cat "$dir/$name.pid")" 2> /dev/null || break
    sleep 0.1
  done
  say "$name did not come up; its log ends with:"
  tail -5 "$dir/$name.log" >&2
  return 1
}

start_etcd() {
  local client peer
  client=http://127.0.0.1:$(saved_port etcd.port)
  peer=http://127.0.0.1:$(saved_port etcd.peer.port)
  # shellcheck disable=SC2086
  launch etcd etcd --name=test --data-dir="$dir/etcd" \
    --listen-client-urls="$client" --advertise-client-urls="$client" \
    --listen-peer-urls="$peer" --initial-advertise-peer-urls="$peer" \
    --initial-cluster="test=$peer" ${ETCD_FLAGS:-}
  wait_for etcd curl -sf "$client/version"
}

start_api() {
  local port
  port=$(saved_port port) # the file DIR/port
  # With --cert-dir the server creates a certificate for 127.0.0.1. Clients trust that file.
  # shellcheck disable=SC2086
  launch api "$binary" --etcd-servers="http://127.0.0.1:$(cat "$dir/etcd.port")" \
    --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port="$port" \
    --endpoint-reconciler-type=none --cert-dir="$dir/certs" \
    --service-cluster-ip-range=10.0.0.0/24 \
    --service-account-issuer="https://127.0.0.1:$port" \
    --service-account-key-file="$dir/account.pub" \
    --service-account-signing-key-file="$dir/account.key" \
    --token-auth-file="$dir/tokens.csv" --authorization-mode=RBAC \
    --disable-admission-plugins=ServiceAccount ${API_FLAGS:-}
  wait_for api curl -sf --cacert "$dir/certs/apiserver.crt" \
    -H "Authorization: Bearer $(cat "$dir/admin.token")" "https://127.0.0.1:$port/readyz"
}

write_kubeconfig() {
  cat > "$dir/kubeconfig" << E
apiVersion: v1
kind: Config
clusters:
  - name: test
    cluster:
      server: https://127.0.0.1:$(cat "$dir/port")
      certificate-authority: $dir/certs/apiserver.crt
users:
  - name: admin
    user:
      token: $(cat "$dir/admin.token")
contexts:
  - name: test
    context: { cluster: test, user: admin }
current-context: test
E
}

start() {
  locate_programs
  mkdir -p "$dir"
  # First start only: the key that signs service account tokens, and the administrator's token.
  if [ ! -f "$dir/account.key" ]; then
    openssl genrsa -out "$dir/account.key" 2048 2> /dev/null
    openssl rsa -in "$dir/account.key" -pubout -out "$dir/account.pub" 2> /dev/null
    printf admin-token > "$dir/admin.token"
    chmod 600 "$dir/admin.token"
    echo 'admin-token,admin,admin,"system:masters"' > "$dir/tokens.csv" # token,user,uid,groups
  fi
  if [ "$part" != api ]; then start_etcd; fi
  if [ "$part" != etcd ]; then
    start_api
    write_kubeconfig
  fi
  if [ -z "$part" ] && [ -n "${OWNER:-}" ]; then
    launch guard "$here/apiserver.sh" guard "$dir/" "$OWNER"
  fi
}

stop() { # stop SIGNAL
  if [ -z "$part" ]; then end_process guard KILL; fi
  if [ "$part" != etcd ]; then end_process api "$1"; fi
  if [ "$part" != api ]; then end_process etcd "$1"; fi
}

guard() { # internal verb `guard DIR PID`: cleans up after OWNER exits; $part holds the PID
  while kill -0 "$part" 2> /dev/null; do sleep 1; done
  end_process api KILL
  end_process etcd KILL
  rm -rf "$dir"
}

install_crds() {
  locate_programs
  local crds=$root/config/kubernetes/crds
  kubectl --kubeconfig="$dir/kubeconfig" apply -f "$crds"
  kubectl --kubeconfig="$dir/kubeconfig" wait --for=condition=Established --timeout=20s -f "$crds"
}

if [ -z "$dir" ] && [[ "$verb" =~ ^(start|stop|kill|install)$ ]]; then
  say "$verb needs a directory"
  exit 64
fi
case "$verb" in
  find)
    locate_programs
    echo "$binary"
    ;;
  start) start ;;
  stop) stop TERM ;;
  kill) stop KILL ;;
  guard) guard ;;
  install) install_crds ;;
  *) sed -n '2,18p' "$0" ;;
esac
