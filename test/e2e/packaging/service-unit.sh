#!/bin/bash
# What the service unit promises, tried on a machine with systemd that has the package and nothing
# else (see machines.sh). Prints a line for each check; ends with 1 when one failed.
set -u

unit=quidditch-master.service
data=/var/lib/quidditch/master
failed=0

say() { echo "$1: $2"; }
check() { # NAME COMMAND...
  local name=$1
  shift
  if "$@"; then say "ok" "$name"; else
    say "FAILED" "$name (state: $(value ActiveState), result: $(value Result)," \
      "status: $(value ExecMainStatus), restarts: $(value NRestarts))"
    failed=1
  fi
}
value() { systemctl show --value --property="$1" "$unit"; }
is() { [ "$(value "$1")" = "$2" ]; }
serves() { (exec 3<> /dev/tcp/127.0.0.1/9301) 2> /dev/null; }
# Polls COMMAND for up to SECONDS.
within() { # SECONDS COMMAND...
  local end=$((SECONDS + $1))
  shift
  until "$@"; do
    [ "$SECONDS" -lt "$end" ] || return 1
    sleep 0.1
  done
}
exited_with() { is ActiveState failed && is ExecMainStatus "$1"; }
new_process() { [ "$(value MainPID)" != "$1" ] && [ "$(value MainPID)" != 0 ] && is ActiveState active; }

# Without its configuration it would found a cluster of its own.
ends_with_78() { # NAME
  systemctl start --no-block "$unit"
  check "ends with 78 $1" within 30 exited_with 78
  check "formats nothing $1" [ ! -e "$data/identity" ]
  systemctl reset-failed "$unit"
}
ends_with_78 "before master.yml was edited"
rm /etc/quidditch/master.yml
ends_with_78 "without a configuration"
check "says why as an error of the journal" \
  sh -c 'journalctl -p err -u "$1" | grep -q "there is no such file"' - "$unit"
echo 'peers: []' > /etc/quidditch/master.yml
chmod 750 /etc/quidditch
ends_with_78 "when it may not read the configuration"
chmod 755 /etc/quidditch

# Type=notify: `start` returns when the daemon has said READY, and not before it serves.
check "starts" systemctl start "$unit"
check "is active" is ActiveState active
check "serves when it is active" serves
if [ "$failed" = 1 ]; then
  journalctl --no-pager -u "$unit" | tail -n 60
  exit 1
fi
took=$(($(value ActiveEnterTimestampMonotonic) - $(value ExecMainStartTimestampMonotonic)))
check "was not active before it had said READY ($((took / 1000)) ms)" [ "$took" -gt 20000 ]
check "runs as its own user" [ "$(stat -c %U "/proc/$(value MainPID)")" = quidditch ]
check "keeps its data to itself" [ "$(stat -c '%U %a' "$data")" = "quidditch 700" ]
check "runs as one process that pgrep finds" \
  [ "$(pgrep -o -f quidditch-master)" = "$(value MainPID)" ]
check "answers the health command" within 10 runuser -u quidditch -- quidditch-master health
check "is listed by quidditch-admin" sh -c 'quidditch-admin member list | grep -q leader'
check "has a sound log by quidditch-admin, beside the daemon" quidditch-admin wal verify "$data"

socket=/run/quidditch/admin.sock
check "has a local socket for itself and root" [ "$(stat -c '%U %a' $socket)" = "quidditch 600" ]
check "lets the service's user use it" \
  sh -c 'runuser -u quidditch -- quidditch-admin member list 2>&1 | grep -q leader'
check "lets nobody else use it, and says so" \
  sh -c 'runuser -u nobody -- quidditch-admin member list 2>&1 | grep -q "cannot open $1"' - $socket

pid=$(value MainPID)
check "reloads" systemctl reload "$unit"
check "is the same process after it" is MainPID "$pid"

before=$SECONDS
check "stops" systemctl stop "$unit"
check "stops within 3 s" [ $((SECONDS - before)) -le 3 ]
check "stops with 0" is ExecMainStatus 0
check "is inactive, not failed" is ActiveState inactive
check "has data that root does not write to" \
  sh -c 'quidditch-admin cluster revive "$1" 2>&1 | grep -q "runuser -u quidditch"' - "$data"

check "starts again" systemctl start "$unit"
pid=$(value MainPID)
kill -9 "$pid"
check "restarts after kill -9" within 30 new_process "$pid"
check "restarted once" is NRestarts 1
check "serves again" within 10 serves

# A daemon that hangs; for less than the two minutes of the unit.
mkdir -p "/run/systemd/system/$unit.d"
printf '[Service]\nWatchdogSec=6s\n' > "/run/systemd/system/$unit.d/watchdog.conf"
systemctl daemon-reload
systemctl restart "$unit"
pid=$(value MainPID)
sleep 8
check "lives on while it gives signs of life" is MainPID "$pid"
kill -STOP "$pid"
check "is restarted by the watchdog when it hangs" within 40 new_process "$pid"
rm "/run/systemd/system/$unit.d/watchdog.conf"
systemctl daemon-reload
systemctl stop "$unit"
systemctl reset-failed "$unit" 2> /dev/null

# Refused data: every log segment's first bytes are overwritten.
find "$data" -path '*wal*' -type f -size +4k -print -exec \
  sh -c 'head -c 4096 /dev/urandom | dd of="$1" conv=notrunc bs=4096 status=none' - {} \; > /root/damaged
check "there was a log to damage" [ -s /root/damaged ]
systemctl start --no-block "$unit"
# A service that systemd starts again is "activating", not "failed".
check "ends with 79 on refused data, and is not restarted" within 30 exited_with 79
check "did not try" is NRestarts 0
rm -rf "${data:?}"/*
systemctl reset-failed "$unit"

# A wrong configuration.
echo 'raft_port: none' > /etc/quidditch/master.yml
systemctl start --no-block "$unit"
check "ends with 78 on a wrong configuration, and is not restarted" within 30 exited_with 78
check "says which line is wrong" \
  sh -c "journalctl --no-pager -u $unit | grep -q '/etc/quidditch/master.yml:1: raft_port'"
systemctl reset-failed "$unit"

printf 'peers: []\ndata_dir: %s/elsewhere\n' $data > /etc/quidditch/master.yml
check "starts with another data_dir" systemctl start "$unit"
check "uses it" [ -e "$data/elsewhere/identity" ]
systemctl stop "$unit"

# A key that only root may read reaches the service as a credential.
tls=/etc/quidditch/tls
(cd /etc/quidditch && quidditch-admin tls init --dir /root/ca && quidditch-admin tls issue master m1 --dir /root/ca) > /dev/null
install -d $tls
cp /root/ca/m1/* $tls/
chown root: $tls/tls.key
chmod 600 $tls/tls.key
mkdir -p "/etc/systemd/system/$unit.d"
printf '[Service]\nLoadCredential=tls.key:%s/tls.key\n' $tls > "/etc/systemd/system/$unit.d/key.conf"
cat > /etc/quidditch/master.yml << YAML
peers: []
tls:
  mode: required
  ca_file: $tls/ca.crt
  cert_file: $tls/tls.crt
  key_file: \${CREDENTIALS_DIRECTORY}/tls.key
audit:
  file: /var/log/quidditch/audit.log
YAML
systemctl daemon-reload
check "starts with a key as credential" systemctl start "$unit"
check "may not read the key's own file" \
  sh -c '! runuser -u quidditch -- cat "$1" 2> /dev/null' - $tls/tls.key
check "asks for certificates" sh -c '! quidditch-admin member list --endpoint 127.0.0.1 --timeout 2s 2> /dev/null'
check "needs none on the local socket" within 10 sh -c 'quidditch-admin member list | grep -q leader'
check "writes its audit log" \
  sh -c 'quidditch-admin settings set a.b=c > /dev/null && sleep 0.5 && grep -q "\"via\":\"socket\"" /var/log/quidditch/audit.log'
systemctl stop "$unit"

[ "$failed" = 0 ] || journalctl --no-pager -u "$unit" | tail -n 60
exit "$failed"
