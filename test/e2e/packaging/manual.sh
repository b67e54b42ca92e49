# shellcheck shell=bash
# The part --manual of machines.sh: the commands of each page must work on the cluster that the
# earlier pages have built. The namespace of this script is the operator's own machine.

old_release=4c044e7
old_package=$cache/$old_release/dist-packages/quidditch-master_0.6.0_amd64.deb
shipper=alone
snapshots=/mnt/quidditch-snapshots

prepare_manual() {
  "$project/test/e2e/packaging/debian-root.sh" "$cache" rsyslog-elasticsearch
  [ ! -e "$old_package" ] || return 0
  mkdir -p "$cache/$old_release"
  git -C "$project" archive "$old_release" | tar -x -C "$cache/$old_release"
  (cd "$cache/$old_release" && npm run package -- --arch x64 --uncompressed)
}

follow_manual() {
  local step
  mount -o remount,size=8g "$work/memory"
  mkdir "$work/memory/snapshots"
  boot_flags=("--bind=$work/memory/snapshots:$snapshots")
  boot_all "$cache/debian-rsyslog-elasticsearch" "${masters[@]}" "$shipper"
  make_workstation
  for step in install_old_release roll_out go_back roll_out finish_upgrade enable_tls ship_logs \
    restore_deletions; do
    [ "$failed" = 1 ] || "$step"
  done
  [ "$failed" = 0 ] || print_logs
}
print_logs() {
  local name
  on master-1 quidditch-admin status || true
  for name in "${masters[@]}" "$shipper"; do on "$name" journalctl --lines 30; done
}

# Sets `workstation` to the words that run a command on the operator's machine.
make_workstation() {
  ip address add 10.93.0.100/24 dev machines
  mount --bind "$(root_of master-1)/etc/hosts" /etc/hosts
  make_programs
  rm "$work/programs/quidditch-admin"
  cat > "$work/programs/scp" << 'END'
#!/bin/bash
target=${!#} && target=${target#root@}
cp "${@:1:$#-1}" "$(dirname "$0")/../memory/${target%%:*}/root${target#*:}"
END
  chmod +x "$work/programs/scp"
  workstation=(env --ignore-environment "--chdir=$work" "HOME=$work"
    "PATH=$work/programs:$project/dist:$PATH"
    QUIDDITCH_ADMIN_ENDPOINT=master-1:9301,master-2:9301,master-3:9301)
}
admin() { "${workstation[@]}" quidditch-admin "$@"; }
prints() { # PATTERN COMMAND...
  local output
  output=$("${@:2}") && grep -q -- "$1" <<< "$output" || { echo "$output" && return 1; }
}

install_old_release() {
  local name
  for name in "${masters[@]}"; do
    cp "$old_package" "$(root_of "$name")/root/$(basename "$package")"
  done
  everywhere installs "gets the old release"
  everywhere forms "sees the cluster form"
  everywhere adds_data_node "gets a data node"
  check "master-1 stores a document" quietly stores_document
  check "the cluster is green" within 60 green master-1 3
}

finish_upgrade() {
  check "an index is exported before the conversion" \
    quietly on master-1 quidditch-admin index export books books.ndjson
  check "the upgrade is finished" prints "finished the upgrade" \
    "$node" test/support/run-block.mjs docs/upgrade.md "upgrade finish" -- "${workstation[@]}"
  check "the document is still there" has_document master-2
}
roll_out() {
  local name version
  version=$(dpkg-deb --field "$package" Version)
  for name in "${masters[@]}"; do cp "$package" "$(root_of "$name")/root/quidditch-master.deb"; done
  check "the rollout installs $version" quietly \
    "$node" test/support/run-block.mjs docs/upgrade.md "--limit 1" -- "${workstation[@]}"
  check "all data nodes run it" nodes_run "$version"
  check "the cluster is green" within 60 green master-1 3
}
go_back() {
  local name
  # This list ends with the leader.
  for name in $(admin upgrade check -o name --wait 1m); do
    cp "$old_package" "$(root_of "$name")/root/old.deb"
    check "$name can be stopped" quietly admin upgrade check "$name" --wait 1m
    check "it gets the old release" quietly on "$name" dpkg --install old.deb
    check "the cluster is green" within 60 green master-1 3
  done
  check "all data nodes run the old release" nodes_run 0.6.0
}
nodes_run() { [ "$(admin node list | grep -cF " $1")" = 3 ]; }

enable_tls() {
  local files=$work/quidditch-tls
  check "the masters accept TLS" quietly \
    "$node" test/support/run-block.mjs docs/security.md "tls init" -- "${workstation[@]}"
  workstation+=("QUIDDITCH_ADMIN_CA=$files/admin/ca.crt" "QUIDDITCH_ADMIN_CERT=$files/admin/tls.crt"
    "QUIDDITCH_ADMIN_KEY=$files/admin/tls.key")
  check "the data nodes switch to TLS" quietly \
    "$node" test/support/run-block.mjs docs/security.md "tls issue node" -- "${workstation[@]}"
  check "the masters require TLS" quietly \
    "$node" test/support/run-block.mjs docs/security.md "mode: required" -- "${workstation[@]}"
  check "the cluster is green" within 60 green master-1 3
  check "plain text is rejected" rejects_plain_text
  check "a client with a certificate finds the document" prints '"count":1' \
    "$node" test/support/run-block.mjs docs/security.md "client writer" -- "${workstation[@]}"
  printf '%s\n' "cacert=$files/writer/ca.crt" "cert=$files/writer/tls.crt" \
    "key=$files/writer/tls.key" > "$work/.curlrc"
}
rejects_plain_text() {
  local name
  for name in "${masters[@]}"; do
    ! "${workstation[@]}" curl -sf --max-time 5 "$name:9400/_cat/indices" || return 1
  done
}

ship_logs() {
  local name servers secret
  for name in "${masters[@]}"; do
    check "$name gets another user ID and the shared folder" quietly adds_folder "$name"
    check "the cluster is green" within 60 green master-1 3
  done
  terminal_of master-1
  check "the stream gets a policy and snapshots" quietly \
    "$node" test/support/run-block.mjs docs/ship-logs.md "stream create" -- "${terminal[@]}"
  secret=$("$node" test/support/run-block.mjs docs/ship-logs.md "token create" -- "${terminal[@]}")
  cp "$work/quidditch-tls/ca.crt" "$(root_of "$shipper")/etc/quidditch-ca.crt"
  servers=$(sed -n '/^```rsyslog/,/^```$/ { /^```/! p }' docs/ship-logs.md)
  terminal_of "$shipper"
  check "rsyslog restarts" quietly \
    "$node" test/support/run-block.mjs docs/ship-logs.md "systemctl restart rsyslog" \
    "\"localhost:9200\"=${servers#server=}" -- "${terminal[@]}" "SECRET=$secret"
  on "$shipper" logger payment received
  check "its line arrives" within 60 has_count 'logs/_count?q=message:payment' 1
}
adds_folder() { # NAME
  on "$1" sh -ec "systemctl stop quidditch-node
    usermod --uid 900 quidditch-node
    chown -R quidditch-node $snapshots /etc/quidditch/node-tls
    echo 'path_repo: [$snapshots]' >> /etc/quidditch/node.yml
    systemctl start quidditch-node"
}
has_count() { # PATH COUNT
  "${workstation[@]}" curl -s --max-time 5 "https://master-1:9200/$1" | grep -q "\"count\":$2,"
}

restore_deletions() {
  local moment
  check "an index is deleted" quietly admin index delete books --yes
  check "it is undeleted" quietly admin index undelete books
  check "it has its document" within 60 has_count books/_count 1
  # The policy would upload the line only after up to a minute.
  check "a snapshot is taken" quietly admin snapshot create --policy backups
  moment=$(date --utc +%FT%T.%3NZ)
  check "the stream is deleted" quietly admin stream delete logs --yes
  check "its files are purged" quietly admin index purge .ds-logs-000001 --yes
  on "$shipper" logger payment repeated
  check "rsyslog creates the stream again" within 60 has_count 'logs/_count?q=message:payment' 1
  check "the old index is restored" quietly \
    "$node" test/support/run-block.mjs docs/snapshots.md "old{index}" \
    "2026-03-14T09:30:00Z=$moment" -- "${workstation[@]}"
  check "its lines are copied" prints '"failures":\[\]' \
    "$node" test/support/run-block.mjs docs/snapshots.md "match_all" \
    localhost=https://master-1 -- "${workstation[@]}"
  check "the stream has both lines" has_count 'logs/_count?q=message:payment' 2
}
