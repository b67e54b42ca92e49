#!/usr/bin/env bash
# The Debian package on real machines with systemd: three get it and the commands of
# docs/install.md, and nothing else, and become a cluster with data nodes. It is upgraded under load,
# loses its leader, is backed up; a machine has the package removed, purged and installed again. A
# fourth one meanwhile tries what the service unit promises (service-unit.sh). Finally, two machines
# are lost permanently, and a spare takes the vote of the first one.
# With --lost-machines, only this last part runs, with the default settings. It takes 12 minutes.
# With --manual, the steps of manual.sh run instead.
# Ends with 0 = all passed, 1 = a check failed, 77 = left out, with the reason.
# Run `npm run package -- --arch x64` first. The machines are containers with systemd as process 1,
# in namespaces that end with this script. QUIDDITCH_CACHE names the folder where Debian is kept.
set -euo pipefail

project=$(cd "$(dirname "$0")/../../.." && pwd)
cache=${QUIDDITCH_CACHE:-/var/tmp/quidditch}
node=$(echo "$project"/node_modules/node-linux-*/bin/node)
masters=(master-1 master-2 master-3)
only=${QUIDDITCH_MACHINES_PART:-}
for part in checks isolated boot manual; do . "$project/test/e2e/packaging/$part.sh"; done

outside() {
  [ "$(id -u)" = 0 ] || left_out "needs root"
  for program in systemd-nspawn mmdebstrap unshare nsenter ip dpkg-deb curl; do
    command -v "$program" > /dev/null || left_out "$program is not installed"
  done
  ls "$project"/dist-packages/*_amd64.deb > /dev/null 2>&1 ||
    left_out "there is no package: npm run package -- --arch x64"
  if [ "$only" = manual ]; then prepare_manual; else
    "$project/test/e2e/packaging/debian-root.sh" "$cache" || left_out "there are no Debian packages"
  fi
  run_isolated "$0" "$cache"
}
left_out() {
  echo "machines.sh: left out: $*"
  exit 77
}

inside() {
  work=$1
  cd "$project"
  package=$(ls dist-packages/*_amd64.deb)
  make_network
  case $only in
    lost-machines) lose_machines_with_defaults ;;
    manual) follow_manual ;;
    *) try_everything ;;
  esac
  if [ "$failed" = 0 ]; then echo "all passed"; else echo "some failed"; fi
  exit "$failed"
}

try_everything() {
  boot_all "$cache/debian" "${masters[@]}" master-4 alone
  for name in "${masters[@]}" alone; do cp "$package" "$(root_of "$name")/root/"; done
  try_unit > "$work/unit" 2>&1 &
  local unit=$!
  install_cluster
  if [ "$failed" = 0 ]; then
    upgrade_under_load
    lose_leader
    back_up
    remove_and_return
  fi
  if [ "$failed" = 0 ]; then
    quietly on master-1 quidditch-admin settings set cluster.masters.replace_lost_after=5s
    # The newer package. Masters of different releases are never replaced.
    lose_machines "$work/memory/newer.deb" 60
  fi
  wait "$unit" || failed=1
  echo "the service unit, on a machine of its own:"
  cat "$work/unit"
}

lose_machines_with_defaults() {
  local name
  boot_all "$cache/debian" "${masters[@]}" master-4
  for name in "${masters[@]}"; do cp "$package" "$(root_of "$name")/root/"; done
  everywhere installs "gets the package, its configuration and a start"
  everywhere forms "sees the cluster form"
  [ "$failed" = 1 ] || lose_machines "$package" 900
}

# The fourth machine has the package, and a cluster of its own.
try_unit() {
  on alone dpkg -i "/root/$(basename "$package")" > /dev/null
  install -m 755 test/e2e/packaging/service-unit.sh "$(root_of alone)/root/"
  on alone /root/service-unit.sh
}

# The reader's three terminals: each block of the page on all machines at once.
install_cluster() {
  local began=$SECONDS
  everywhere installs "gets the package, its configuration and a start"
  everywhere forms "sees the cluster form"
  everywhere adds_data_node "gets a data node"
  check "master-1 creates an index and stores a document" quietly stores_document
  check "the cluster is green with three data nodes" within 60 green master-1 3
  echo "from three bare machines to a green cluster: $(commands_count) commands on each," \
    "$((SECONDS - began)) s"
  check "a data node stops" on master-2 systemctl stop quidditch-node
  check "its master keeps the local socket" on master-2 test -S /run/quidditch/admin.sock
  check "the document is still there" within 20 has_document master-3
  check "the data node starts again" on master-2 systemctl start quidditch-node
  check "the cluster is green again" within 60 green master-1 3
}
# The machines have no curl, so the programs of this machine run in their network.
stores_document() {
  "$node" test/support/run-block.mjs docs/install.md "localhost:9200/books/_doc/1" \
    -- nsenter --target "${init_of[master-1]}" --net | grep '"result":"created"'
}
has_document() { # NAME
  nsenter --target "${init_of[$1]}" --net curl -s --max-time 5 localhost:9200/books/_doc/1 |
    grep -q '"title":"Treasure Island"'
}
installs() {
  "$node" test/support/run-block.mjs docs/install.md "systemctl start" -- "${terminal[@]}"
}
forms() {
  "$node" test/support/run-block.mjs docs/install.md "until quidditch-admin" -- "${terminal[@]}"
}
adds_data_node() {
  "$node" test/support/run-block.mjs docs/install.md "enable --now quidditch-node" -- "${terminal[@]}"
}
removes() {
  "$node" test/support/run-block.mjs docs/install.md "apt-get remove" -- "${terminal[@]}"
}
purges() {
  "$node" test/support/run-block.mjs docs/install.md "apt-get purge" -- "${terminal[@]}"
}
# Of the page's section: neither continued lines nor the text of a file is a command.
commands_count() {
  awk '
    /^## / { here = /Debian/ }
    /^Create an index/ { here = 0 }
    /^```/ { code = $0 == "```sh"; next }
    !here || !code { next }
    text { text = $0 != "YAML"; next }
    { text = /<< /; if (!continued) count++; continued = /\\$/ }
    END { print count }
  ' docs/install.md
}

everywhere() { # FUNCTION NAME
  local name jobs=() job
  for name in "${masters[@]}"; do
    terminal_of "$name"
    "$1" > "$work/$name.typed" 2>&1 &
    jobs+=($!)
  done
  for name in "${masters[@]}"; do
    job=${jobs[0]}
    jobs=("${jobs[@]:1}")
    check "$name: $2" wait "$job" || true
    [ "$failed" = 0 ] || cat "$work/$name.typed"
  done
}

green() { # NAME DATA_NODES
  local said
  said=$(on "$1" quidditch-admin status 2> /dev/null) || return 1
  grep -q '^health  *green' <<< "$said" && grep -q "^nodes  *$2 of $2 healthy" <<< "$said" &&
    grep -q '^masters  *3 of 3 answering' <<< "$said"
}
leader() { on "$1" quidditch-admin member list 2> /dev/null | awk '/ leader / { print $1 }'; }

# A newer package on all machines as docs/upgrade.md says it, while somebody on the fourth writes.
upgrade_under_load() {
  local newer name writer
  newer=$(newer_package)
  for name in "${masters[@]}"; do cp "$newer" "$(root_of "$name")/root/quidditch-master.deb"; done
  make_programs
  write_on > "$work/writes" 2>&1 &
  writer=$!
  check "the masters are upgraded" quietly upgrades
  for name in "${masters[@]}"; do
    check "$name runs the newer release" within 30 runs_version "$name" 9.9.9
    check "so does its data node" within 30 node_runs_version "$name" 9.9.9
  done
  check "the cluster is green again" within 60 green master-1 3
  touch "$work/enough"
  wait "$writer" || true
  check "no write failed ($(grep -c '^ok' "$work/writes") writes)" writes_passed
}
upgrades() {
  "$node" test/support/run-block.mjs docs/upgrade.md "apt-get install" \
    -- env "PATH=$work/programs:$PATH"
}
# What the page's reader has at hand: ssh to the machines, and the admin program of a member.
make_programs() {
  local name
  mkdir "$work/programs"
  {
    echo '#!/bin/bash'
    echo 'name=${1#root@}; shift; [ "$1" != sudo ] || shift; case $name in'
    for name in "${masters[@]}"; do
      terminal_of "$name"
      echo "$name) exec ${terminal[*]} sh -c \"\$*\" ;;"
    done
    echo 'esac'
  } > "$work/programs/ssh"
  printf '#!/bin/sh\nexec ssh master-1 quidditch-admin "$@"\n' > "$work/programs/quidditch-admin"
  chmod +x "$work"/programs/*
}
# The same program under a later number: what is tested is the way of a package.
newer_package() {
  local folder=$work/memory/newer
  dpkg-deb --raw-extract "$package" "$folder"
  sed -i 's/^Version: .*/Version: 9.9.9/' "$folder/DEBIAN/control"
  sed -i 's/"version": "[^"]*"/"version": "9.9.9"/' "$folder/usr/lib/quidditch-master/package.json"
  dpkg-deb --build -Znone "$folder" "$work/memory/newer.deb" > /dev/null
  rm -rf "$folder"
  echo "$work/memory/newer.deb"
}
write_on() {
  local count=0 name endpoints=()
  for name in "${masters[@]}"; do endpoints+=(--endpoint "$name:9301"); done
  until [ -e "$work/enough" ]; do
    count=$((count + 1))
    if on alone quidditch-admin index create "load-$count" --shards 1 --replicas 0 "${endpoints[@]}"
    then echo "ok $count"; else echo "failed $count"; fi
  done
}
writes_passed() { grep -q '^ok' "$work/writes" && ! grep -B 3 '^failed' "$work/writes"; }
runs_version() {
  # All of the journal is read: one that is cut off would fail.
  on "$1" journalctl --unit quidditch-master |
    grep '"event":"starting","version":"'"$2" > /dev/null
}
node_runs_version() {
  on "$1" journalctl --unit quidditch-node | grep '"event":"started","version":"'"$2" > /dev/null
}

lose_leader() {
  local old other
  old=$(leader master-1)
  other=master-1
  [ "$old" != master-1 ] || other=master-2
  on "$old" systemctl kill --signal=KILL --kill-whom=main quidditch-master
  check "another one leads after $old was killed" within 20 another_leads "$other" "$old"
  check "$old is started again" within 60 green "$old" 3
}
another_leads() { # SEEN_BY THAN
  local now
  now=$(leader "$1") && [ -n "$now" ] && [ "$now" != "$2" ]
}

back_up() {
  local folder=/var/lib/quidditch/backups unit=quidditch-backup number drop_in
  check "the timer of the backups is switched on" quietly on master-2 systemctl enable --now $unit.timer
  check "it has a next time" quietly on master-2 sh -c "systemctl list-timers | grep $unit.timer"
  drop_in=$(root_of master-2)/etc/systemd/system/$unit.service.d
  mkdir -p "$drop_in"
  printf '[Service]\nEnvironment=KEEP=2\n' > "$drop_in/keep.conf"
  on master-2 systemctl daemon-reload
  for number in 1 2 3; do check "backup $number is made" on master-2 systemctl start $unit; done
  check "as many are kept as it is told" [ "$(on master-2 ls $folder | wc -l)" = 2 ]
  check "they are sound" quietly on master-2 \
    sh -ec "for file in $folder/*; do quidditch-admin backup verify \$file; done"
}

remove_and_return() {
  local id root
  root=$(root_of master-3)
  id=$(identity)
  terminal_of master-3
  check "is removed" quietly removes
  check "the service is gone" [ ! -e "$root/lib/systemd/system/quidditch-master.service" ]
  check "is purged" quietly purges
  check "its configuration is gone" [ ! -e "$root/etc/quidditch/master.yml" ]
  check "the data is kept" [ "$(identity)" = "$id" ]
  check "is installed again" quietly installs
  check "gets its data node again" quietly adds_data_node
  check "goes on with its data" within 60 green master-3 3
  check "has the document" has_document master-3
}

# Two machines are lost permanently. Between the losses, nobody runs a command.
lose_machines() { # PACKAGE_OF_THE_SPARE SECONDS
  local began next survivor=master-1
  cp "$1" "$(root_of master-4)/root/spare.deb"
  quietly on master-4 dpkg -i /root/spare.deb
  terminal_of master-4
  check "master-4 becomes a spare" quietly adds_spare
  began=$SECONDS
  power_off master-3
  check "a spare takes the vote of master-3" within "$2" is_spare master-3
  echo "the machine was lost for $((SECONDS - began)) s"
  next=$(leader master-1)
  [ "$next" != master-1 ] || survivor=master-2
  power_off "$next"
  check "the cluster survives the loss of $next, its leader" \
    within 30 quietly on "$survivor" quidditch-admin index create after-two-losses --timeout 5s
}
adds_spare() {
  "$node" test/support/run-block.mjs docs/members.md "cluster.join: true" -- "${terminal[@]}"
}
is_spare() { # NAME
  on master-1 quidditch-admin member list 2> /dev/null | grep -q "^$1 .* spare "
}

identity() { sha256sum < "$(root_of master-3)/var/lib/quidditch/master/identity"; }

case ${1:-} in
  inside) inside "$2" ;;
  --lost-machines | --manual)
    only=${1#--}
    export QUIDDITCH_MACHINES_PART=$only
    outside
    ;;
  *) outside ;;
esac
