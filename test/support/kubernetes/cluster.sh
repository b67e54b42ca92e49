#!/usr/bin/env bash
# A real one-node Kubernetes (etcd, API server, controllers, scheduler, kubelet, containerd, runc,
# kube-proxy, CoreDNS) from conda-forge's and Debian's packages. No image is pulled. Needs root.
#
#   cluster.sh start DIR            fetch what CACHE lacks, build the images, and start
#   cluster.sh load DIR CHECKOUT    import the image of a built checkout; new pods get it by its tag
#   cluster.sh run DIR COMMAND...   run a command on the node, with kubectl, helm, ctr and DNS
#   cluster.sh stop DIR             end everything; remove namespace, cgroups and state; keep DIR/log
#
# Environment: PRODUCT (a built checkout; default: the current folder), CACHE (folder for programs
# and images), CPU_SHARES (cgroup CPU weight). The product's image is quidditch-master:VERSION.
#
# The cluster has its own network namespace without a route out, and its own PID, mount, IPC, UTS
# and cgroup namespaces. So the kubelet sees only the cluster's processes and cgroups, and all
# mounts end with process 1. Machine-wide sysctls are read-only inside. Written for cgroup v1.
set -euo pipefail

self=$(readlink -f "$0")
PRODUCT=${PRODUCT:-$PWD}
CACHE=${CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/quidditch-pods}
verb=${1:-help}
[ $# -ge 2 ] || { sed -n '2,15p' "$self"; exit 64; }
dir=$(readlink -m "$2")
shift 2
name=qk-$(printf %s "$dir" | sha256sum | cut -c 1-8) # of the network namespace and cgroups
state=$dir/state
ip=10.200.0.1 # of the node; Services get 10.96.0.0/16, and pods 10.244.0.0/20
bin_path=$CACHE/conda/bin:$CACHE/debian/usr/bin:$CACHE/debian/usr/sbin:/usr/sbin:/usr/bin:/sbin:/bin
clean_env=(env -i "PATH=$bin_path" "HOME=$state/home" "KUBECONFIG=$state/kubeconfig"
  "CACHE=$CACHE" "CONTAINERD_ADDRESS=/run/containerd/containerd.sock"
  CONTAINERD_NAMESPACE=k8s.io)
cgroup_controllers=(cpu cpuacct cpuset memory devices freezer blkio pids systemd)

say() { printf '%4d s  %s\n' "$SECONDS" "$*" >&2; }
die() { say "$*"; exit 1; }
wait_for() { # WHAT COMMAND...: retries COMMAND for up to 180 s
  local what=$1 deadline=$((SECONDS + 180))
  shift
  until "$@" > /dev/null 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || die "$what did not come up; see $dir/log"
    sleep 0.5
  done
}

fetch_programs() {
  if [ ! -e "$CACHE/conda/.done" ]; then
    MAMBA_ROOT_PREFIX=$CACHE/mamba micromamba create -q -y -p "$CACHE/conda" --override-channels \
      -c conda-forge 'kubernetes-server=1.34' 'kubernetes-node=1.34' 'kubernetes-client=1.34' \
      kubernetes-helm etcd coredns
    touch "$CACHE/conda/.done"
  fi
  if [ ! -e "$CACHE/debian/.done" ]; then # unpacked, not installed
    mkdir -p "$CACHE/debs" "$CACHE/debian"
    (
      cd "$CACHE/debs"
      download() { apt-get download -qq containerd runc containernetworking-plugins 2> /dev/null; }
      download || { apt-get update -qq && download; }
      for deb in *.deb; do dpkg-deb -x "$deb" "$CACHE/debian"; done
    )
    touch "$CACHE/debian/.done"
  fi
}

pack() { # ROOT ARCHIVE TAG CONFIG: archives the folder ROOT like `docker save`, and deletes it
  local work=$1.pack
  mkdir "$work"
  tar -c -C "$1" --numeric-owner -f "$work/layer.tar" .
  jq -n --argjson config "$4" --arg id "sha256:$(sha256sum < "$work/layer.tar" | cut -c 1-64)" \
    --arg arch "$(dpkg --print-architecture)" \
    '{architecture: $arch, os: "linux", $config, rootfs: {type: "layers", diff_ids: [$id]}}' \
    > "$work/config.json"
  jq -n --arg tag "$3" '[{Config: "config.json", RepoTags: [$tag], Layers: ["layer.tar"]}]' \
    > "$work/manifest.json"
  tar -c -C "$work" -f "$2.new" manifest.json config.json layer.tar
  mv "$2.new" "$2"
  rm -rf "$1" "$work"
}

pause_image() { # ROOT ARCHIVE: the sandbox image, which holds the namespaces of each pod
  mkdir "$1"
  gcc -static -Os -o "$1/pause" -x c - << 'C'
#include <signal.h>
#include <unistd.h>
static void end(int s) { _exit(0); }
int main(void) {
  signal(SIGTERM, end); signal(SIGINT, end); signal(SIGCHLD, SIG_IGN);
  for (;;) pause();
}
C
  pack "$1" "$2" localhost/pause:local '{"Entrypoint":["/pause"],"User":"65535:65535"}'
}

product_image() { # ROOT ARCHIVE: imitates the last stage of the Dockerfile
  local root=$1 app=$1/usr/lib/quidditch-master program file target
  mkdir -p "$app" "$root"/{etc,tmp,usr/bin,usr/lib64}
  for file in bin lib lib64; do ln -s "usr/$file" "$root/$file"; done
  chmod 1777 "$root/tmp"
  install -d -o 9300 -g 9300 -m 0700 "$root/data"
  printf 'root:x:0:0::/root:/bin/sh\nquidditch:x:9300:9300::/data:/bin/sh\n' > "$root/etc/passwd"
  printf 'root:x:0:\nquidditch:x:9300:\n' > "$root/etc/group"
  echo 'hosts: files dns' > "$root/etc/nsswitch.conf"
  # Copies the build and its production dependencies. From node-linux-*, only the binary is needed.
  jq -r '.packages | to_entries[] | select(.key != "" and (.value.dev | not)) | .key' \
    "$PRODUCT/package-lock.json" | grep -v node-linux- |
    tar -c -C "$PRODUCT" --ignore-failed-read package.json proto dist -T - | tar -x -C "$app"
  cp "$PRODUCT"/node_modules/node-linux-*/bin/node "$app/dist/node"
  for program in master admin node devnode; do
    [ -e "$app/dist/quidditch-$program" ] || continue
    ln -s "/usr/lib/quidditch-master/dist/quidditch-$program" "$root/usr/bin/quidditch-$program"
  done
  # No base image: copies the host programs that launchers and hooks need, and their libraries.
  for program in sh cat dirname env ls nproc readlink rm sleep stat uname; do
    cp -L "/usr/bin/$program" "$root/usr/bin/"
  done
  for file in "$root"/usr/bin/* "$app/dist/node"; do ldd "$file" 2> /dev/null || true; done |
    grep -o '/[^ ]* (' | tr -d ' (' | sort -u |
    while read -r file; do
      # The image has no ld.so.cache, so a library from a folder such as /opt goes to /usr/lib.
      [[ $file == /lib* ]] && target=$file || target=/lib/${file##*/}
      install -D "$file" "$root/usr$target"
    done
  pack "$root" "$2" "quidditch-master:$(jq -r .version "$PRODUCT/package.json")" '{
    "User": "quidditch", "WorkingDir": "/usr/lib/quidditch-master", "Volumes": {"/data": {}},
    "Env": ["PATH=/usr/bin", "QUIDDITCH_BIND_ADDR=0.0.0.0", "QUIDDITCH_DATA_DIR=/data"],
    "Entrypoint": ["quidditch-master"]}'
}

import_image() { # BUILD_FUNCTION NAME: builds the image unless CACHE has it; keeps the last 5 used
  local images=$CACHE/images
  mkdir -p "$images"
  (
    flock 9
    rm -rf "$images"/root* "$images"/*.new
    [ -f "$images/$2.tar" ] || "$1" "$images/root" "$images/$2.tar"
    touch "$images/$2.tar"
    ls -t "$images"/*.tar | tail -n +6 | xargs -r -d '\n' rm
    run ctr images import "$images/$2.tar" > /dev/null
  ) 9> "$images/lock"
}

load() { # CHECKOUT
  local PRODUCT=$1 stamp
  [ -f "$PRODUCT/dist/.stamp" ] || die "$PRODUCT is not built: run 'npm run build' there"
  stamp=$(cat "$PRODUCT"/{dist/.stamp,package.json,package-lock.json} "$self" | sha256sum)
  import_image product_image "${stamp:0:16}"
  say "quidditch-master:$(jq -r .version "$PRODUCT/package.json") is the build in $PRODUCT"
}

configure() { # writes the certificates and the config files of all components
  mkdir -p "$state"/{home,pki,cni,var-lib,volumes} "$dir/log/node"
  cd "$state"
  local key=(-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30)
  {
    openssl req -x509 "${key[@]}" -subj /CN=ca -keyout pki/ca.key -out pki/ca.crt
    # One certificate for all components and for the administrator.
    openssl req -x509 "${key[@]}" -subj /O=system:masters/CN=admin -CA pki/ca.crt -CAkey pki/ca.key \
      -keyout pki/node.key -out pki/node.crt -addext basicConstraints=CA:FALSE \
      -addext "subjectAltName=IP:$ip,IP:10.96.0.1,DNS:kubernetes.default.svc"
    openssl genrsa -out pki/accounts.key 2048
  } 2> "$dir/log/openssl.log"
  cat > kubeconfig << Y
apiVersion: v1
kind: Config
current-context: here
contexts: [{ name: here, context: { cluster: here, user: admin } }]
clusters: [{ name: here, cluster: { server: "https://$ip:6443", certificate-authority: $state/pki/ca.crt } }]
users: [{ name: admin, user: { client-certificate: $state/pki/node.crt, client-key: $state/pki/node.key } }]
Y
  chmod 600 kubeconfig
  cat > containerd.toml << T
version = 2
root = "$state/containerd"
state = "/run/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs",
  "io.containerd.snapshotter.v1.btrfs", "io.containerd.snapshotter.v1.zfs", "io.containerd.snapshotter.v1.devmapper"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "localhost/pause:local"
  restrict_oom_score_adj = true # root has no CAP_SYS_RESOURCE here
  disable_apparmor = true
[plugins."io.containerd.grpc.v1.cri".cni]
  bin_dir = "$CACHE/debian/usr/lib/cni"
  conf_dir = "$state/cni"
T
  cat > cni/10-pods.conflist << J
{ "cniVersion": "1.0.0", "name": "pods", "plugins": [{ "type": "ptp",
  "ipam": { "type": "host-local", "subnet": "10.244.0.0/20", "routes": [{ "dst": "0.0.0.0/0" }] } }] }
J
  cat > kubelet.yaml << Y
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: $ip
authentication: { x509: { clientCAFile: $state/pki/ca.crt } }
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
clusterDNS: [$ip]
clusterDomain: cluster.local
resolvConf: ""
volumePluginDir: $state/volume-plugins
protectKernelDefaults: true
makeIPTablesUtilChains: false
oomScoreAdj: 0
failSwapOn: false
localStorageCapacityIsolation: false
# No eviction and no collection of images.
evictionHard: { memory.available: "0%", nodefs.available: "0%", nodefs.inodesFree: "0%", imagefs.available: "0%", imagefs.inodesFree: "0%" }
imageGCHighThresholdPercent: 100
Y
  cat > proxy.yaml << Y
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: { kubeconfig: $state/kubeconfig }
mode: nftables
clusterCIDR: 10.244.0.0/20
oomScoreAdj: 0
conntrack: { maxPerCore: 0, min: 0 } # keeps the host's table size
Y
  # CoreDNS as in kubeadm 1.34, without upstream servers.
  cat > Corefile << C
.:53 {
  bind $ip
  errors
  kubernetes cluster.local in-addr.arpa {
    kubeconfig $state/kubeconfig
    pods insecure
    ttl 30
  }
  loadbalance
}
C
  echo "nameserver $ip" > resolv.conf
}

make_cgroups() { # nested in the caller's cgroups, whose limits still apply
  local controller parent
  for controller in "${cgroup_controllers[@]}"; do
    parent=/sys/fs/cgroup/$controller$(grep -E "^[0-9]+:(name=)?$controller:" /proc/self/cgroup | cut -d: -f3)
    mkdir "$parent/$name"
    echo "$parent/$name" >> "$state/cgroups"
    # By default, the whole cluster would get the CPU weight of one process (1024).
    [ "$controller" != cpu ] || echo "${CPU_SHARES:-3350}" > "$parent/$name/cpu.shares"
    if [ "$controller" = cpuset ]; then
      cat "$parent/cpuset.cpus" > "$parent/$name/cpuset.cpus"
      cat "$parent/cpuset.mems" > "$parent/$name/cpuset.mems"
    fi
  done
}

launch() { # NAME COMMAND...: state/NAME.pid gets its PID inside the cluster
  "${@:2}" >> "$dir/log/$1.log" 2>&1 &
  echo $! > "$state/$1.pid"
}

inside() { # process 1 of the cluster
  [ $$ = 1 ] || die "use start, not inside"
  local controller setting pki=$state/pki
  hostname node1
  umount -l /sys
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  for controller in "${cgroup_controllers[@]}"; do # each mount shows only the cluster's cgroups
    mkdir "/sys/fs/cgroup/$controller"
    # The hierarchy `systemd` has only a name and no controller, so it needs other mount options.
    mount -t cgroup -o "${controller/systemd/none,name=systemd}" cgroup "/sys/fs/cgroup/$controller"
  done
  mount -t tmpfs tmpfs /run
  mount --bind "$state/var-lib" /var/lib
  mount --bind "$dir/log/node" /var/log
  mount --bind "$state/resolv.conf" /etc/resolv.conf
  for setting in vm kernel fs; do mount --bind -o ro "/proc/sys/$setting" "/proc/sys/$setting"; done
  # The kubelet requires these machine-wide sysctls. Ordinary files fake their values.
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    echo "${setting#*=}" > "/run/${setting//\//.}"
    mount --bind "/run/${setting//\//.}" "/proc/sys/${setting%=*}"
  done
  mount --make-rshared / # does not reach the host: unshare has detached these mounts

  # The node's address is on a veth pair whose other end leads nowhere.
  ip link set lo up
  ip link add node0 type veth peer name node0-end
  ip address add "$ip/24" dev node0
  ip link set node0 up
  ip link set node0-end up
  ip route add 10.96.0.0/16 dev node0
  echo 1 > /proc/sys/net/ipv4/ip_forward

  launch etcd etcd --data-dir="$state/etcd" --log-level=warn
  launch containerd containerd --config "$state/containerd.toml"
  launch apiserver kube-apiserver --etcd-servers=http://127.0.0.1:2379 --bind-address=$ip \
    --advertise-address=$ip --service-cluster-ip-range=10.96.0.0/16 --authorization-mode=RBAC \
    --feature-gates=MutatingAdmissionPolicy=true --runtime-config=admissionregistration.k8s.io/v1beta1=true \
    --tls-cert-file="$pki/node.crt" --tls-private-key-file="$pki/node.key" --client-ca-file="$pki/ca.crt" \
    --kubelet-client-certificate="$pki/node.crt" --kubelet-client-key="$pki/node.key" \
    --kubelet-preferred-address-types=InternalIP --service-account-issuer=https://kubernetes.default.svc \
    --service-account-key-file="$pki/accounts.key" --service-account-signing-key-file="$pki/accounts.key"
  wait_for containerd ctr version
  wait_for "the API server" kubectl get --raw /readyz
  launch controllers kube-controller-manager --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0 \
    --use-service-account-credentials --root-ca-file="$pki/ca.crt" --service-account-private-key-file="$pki/accounts.key" \
    --flex-volume-plugin-dir="$state/volume-plugins"
  launch scheduler kube-scheduler --kubeconfig="$KUBECONFIG" --leader-elect=false --secure-port=0
  launch kubelet kubelet --config="$state/kubelet.yaml" --kubeconfig="$KUBECONFIG" \
    --root-dir="$state/kubelet" --cert-dir="$state/kubelet/pki" --node-ip=$ip
  wait_for "the node" kubectl get node node1
  launch proxy kube-proxy --config="$state/proxy.yaml"
  launch coredns coredns -conf "$state/Corefile"
  touch "$state/launched" # `start` waits for this file
  while :; do sleep 3600 & wait $! || true; done # the cluster ends when process 1 exits
}

print_volumes() { # prints a default StorageClass and single-use volumes
  local i
  echo '{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "provisioner": "kubernetes.io/no-provisioner",
    "volumeBindingMode": "WaitForFirstConsumer",
    "metadata": {"name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}}'
  for i in $(seq 100); do
    mkdir -p "$state/volumes/$i"
    echo '{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "local-'"$i"'"}, "spec": {
      "storageClassName": "local", "capacity": {"storage": "8Gi"}, "accessModes": ["ReadWriteOnce"],
      "local": {"path": "'"$state/volumes/$i"'"}, "nodeAffinity": {"required": {"nodeSelectorTerms":
      [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}]}}}}'
  done
}

init_host_pid() { # prints the host PID of the cluster's process 1, if it runs
  local parent
  parent=$(cat "$state/unshare.pid" 2> /dev/null) &&
    grep -qzxF "$dir" "/proc/$parent/cmdline" 2> /dev/null &&
    ps -o pid= --ppid "$parent" | tr -d ' '
}

run() { # COMMAND...: runs COMMAND in the namespaces of the cluster
  local pid
  pid=$(init_host_pid) || die "no cluster runs in $dir"
  nsenter -t "$pid" --net --mount --pid --uts --ipc --wd="$PWD" "${clean_env[@]}" "$@"
}

start() {
  [ ! -e "$state" ] || die "$dir is in use: stop it first"
  [ -d /sys/fs/cgroup/memory ] || die "this script needs cgroup v1"
  mkdir -p "$CACHE"
  (flock 9; fetch_programs) 9> "$CACHE/lock"
  say "programs are there"
  trap '[ $? = 0 ] || { tail -n 5 "$dir/log/init.log" >&2; stop; }' EXIT
  configure
  ip netns add "$name"
  make_cgroups
  (
    while read -r group; do echo "$BASHPID" > "$group/cgroup.procs"; done < "$state/cgroups"
    echo "$BASHPID" > "$state/unshare.pid"
    exec setsid nsenter --net="/run/netns/$name" unshare --mount --pid --uts --ipc --cgroup --fork \
      --mount-proc --kill-child "${clean_env[@]}" bash "$self" inside "$dir"
  ) > "$dir/log/init.log" 2>&1 < /dev/null &
  local unshare_pid=$!
  launched_or_exited() { [ -e "$state/launched" ] || [ ! -d "/proc/$unshare_pid" ]; }
  wait_for "the control plane" launched_or_exited
  run true # fails if process 1 has exited
  say "the API server is ready, the kubelet has registered"
  import_image pause_image pause
  load "$PRODUCT"
  print_volumes | run kubectl create -f - > /dev/null
  run kubectl wait --for=condition=Ready node/node1 --timeout=120s > /dev/null
  wait_for "the default account" run kubectl get serviceaccount default
  say "the node is ready"
  # A pod must reach a Service by its name.
  run kubectl run check --restart=Never --image-pull-policy=Never \
    --image="quidditch-master:$(jq -r .version "$PRODUCT/package.json")" --command -- dist/node -e '
    const attempt = () => require("net").connect(443, "kubernetes.default")
      .on("connect", () => process.exit(0)).on("error", () => setTimeout(attempt, 500));
    attempt()' > /dev/null
  run kubectl wait --for=jsonpath='{.status.phase}'=Succeeded pod/check --timeout=120s > /dev/null ||
    { run kubectl describe pod check | tail -n 15 >&2; die "no pod has reached a Service"; }
  run kubectl delete pod check > /dev/null
  say "a pod has reached a Service by its name. Try: $0 run $dir kubectl get nodes"
}

stop() {
  local pid group
  # When process 1 ends, the kernel ends all processes of its namespace and removes their mounts.
  if pid=$(init_host_pid); then
    kill -KILL "$pid"
    wait_for "the end of the cluster" test ! -d "/proc/$pid"
  fi
  if [ -f "$state/cgroups" ]; then
    while read -r group; do
      [ ! -d "$group" ] || wait_for "the end of $group" find "$group" -depth -type d -delete
    done < "$state/cgroups"
  fi
  [ ! -e "/run/netns/$name" ] || ip netns delete "$name"
  rm -rf --one-file-system "$state"
  say stopped
}

case $verb in
  start | stop | inside) "$verb" ;;
  load) load "${1:?name a built checkout}" ;;
  run) run "$@" ;;
  *) sed -n '2,15p' "$self"; exit 64 ;;
esac
