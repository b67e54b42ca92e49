# shellcheck shell=bash
# Debian machines with systemd as process 1, on a bridge of their own, for a script that isolated.sh
# runs. They have the names and addresses of `machines`, and know each other by name.

declare -A machines=(
  [master-1]=10.93.0.1 [master-2]=10.93.0.2 [master-3]=10.93.0.3 [alone]=10.93.0.4
  [master-4]=10.93.0.5
)
# The container's process outside, and its systemd.
declare -A nspawn_of=() init_of=()
# More flags of systemd-nspawn for each machine.
boot_flags=()

# Makes the bridge, and a place in memory for what machines write.
make_network() {
  ip link set lo up
  ip link add machines type bridge
  ip link set machines up
  mkdir "$work/memory"
  mount -t tmpfs -o size=4g machines "$work/memory"
}

root_of() { echo "$work/memory/$1/root"; }

boot_all() { # DEBIAN NAME...
  local debian=$1 name
  shift
  for name in "$@"; do boot "$name" "$debian"; done
  for name in "$@"; do check "$name has booted" within 60 booted "$name"; done
}

boot() { # NAME DEBIAN
  local name=$1 folder=$work/memory/$1 root other group
  root=$(root_of "$name")
  mkdir -p "$folder"/{changes,overlay,root}
  mount -t overlay -o "lowerdir=$2,upperdir=$folder/changes,workdir=$folder/overlay" "$name" "$root"
  echo "$name" > "$root/etc/hostname"
  {
    echo "127.0.0.1 localhost"
    for other in "${!machines[@]}"; do echo "${machines[$other]} $other"; done
  } > "$root/etc/hosts"
  printf '[Match]\nName=host0\n[Network]\nAddress=%s/24\n' "${machines[$name]}" \
    > "$root/etc/systemd/network/10-host0.network"
  mkdir -p "$root/etc/systemd/system/multi-user.target.wants"
  ln -sf /lib/systemd/system/systemd-networkd.service \
    "$root/etc/systemd/system/multi-user.target.wants/"
  (
    # Machines in one control group would take each other's services for their own.
    for group in /sys/fs/cgroup/*/; do
      group=$group$(basename "$work")/$name
      if mkdir -p "$group" 2> /dev/null; then echo "$BASHPID" > "$group/cgroup.procs" || true; fi
    done
    exec systemd-nspawn --quiet --boot --register=no --keep-unit --kill-signal=SIGKILL \
      --network-bridge=machines --machine="$name" --directory="$root" "${boot_flags[@]}" \
      > "$work/$name.console" 2>&1 < /dev/null
  ) 2> /dev/null &
  nspawn_of[$name]=$!
}

booted() { # NAME
  init_of[$1]=$(pgrep -P "${nspawn_of[$1]}" | head -n 1)
  [ -n "${init_of[$1]}" ] &&
    on "$1" systemctl is-system-running 2> /dev/null | grep -qE 'running|degraded'
}

# Sets `terminal` to the words that run a command on a machine, as after `ssh root@NAME`.
terminal_of() { # NAME
  terminal=(nsenter --target "${init_of[$1]}" --all
    env --chdir=/root --ignore-environment HOME=/root TERM=dumb
    PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin)
}
on() { # NAME COMMAND...
  local terminal
  terminal_of "$1"
  shift
  "${terminal[@]}" "$@"
}

# Ends a machine at once, as a power failure does.
power_off() { # NAME
  kill -KILL "${init_of[$1]}"
}
