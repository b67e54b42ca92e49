# shellcheck shell=bash
# Runs the rest of a script in namespaces of its own, as root: processes, mounts and network end
# with it, however it ends, and nothing in them reaches another machine.

# Calls this script again with `inside FOLDER`, and gives its result.
run_isolated() { # SCRIPT FOR_WORK
  work=$(mktemp -d -p "$2")
  trap end_isolated EXIT
  trap 'exit 130' INT TERM
  unshare --net --mount --pid --fork --mount-proc --kill-child "$1" inside "$work" &
  wait $!
}
end_isolated() {
  jobs -p | xargs -r kill -KILL 2> /dev/null || true
  wait 2> /dev/null || true
  # Control groups belong to no namespace. Those of ours have the name of the folder, and are busy
  # until the last process is gone.
  for _ in $(seq 50); do
    find /sys/fs/cgroup -depth -type d -path "*/$(basename "$work")*" -exec rmdir {} + 2> /dev/null &&
      break
    sleep 0.1
  done
  rm -rf "$work"
}
