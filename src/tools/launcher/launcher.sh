#!/bin/sh
# Starts @PROGRAM@ with the Node version that it was built for. Uses exec, so that the program keeps
# this process ID and receives signals directly. `npm run build` replaces the names between
# at-signs. Works from any directory and through symbolic links.
set -eu

here=$(dirname -- "$(readlink -f -- "$0")")

case $(uname -m) in
  x86_64 | amd64) arch=x64 ;;
  aarch64 | arm64) arch=arm64 ;;
  *) arch=unknown ;;
esac

# Packages install Node in the folder of the program. npm installs it in node_modules of the
# product, or in the same node_modules as the product.
below=$here/../node_modules/node-linux-$arch/bin/node
beside=$here/../../node-linux-$arch/bin/node
for node in "${QUIDDITCH_NODE:-}" "$here/node" "$below" "$beside"; do
  if [ -n "$node" ] && [ -x "$node" ]; then
    # Log writes, the state store, file reads and DNS lookups share this thread pool. Lookups use at
    # most half of it. The other half is enough for everything else, so log writes never wait for a
    # thread.
    : "${UV_THREADPOOL_SIZE:=16}"
    export UV_THREADPOOL_SIZE
    # With these thresholds, glibc returns the buffers of large requests to the system. By default,
    # it keeps them, and a master can exceed the memory limit of its container.
    : "${MALLOC_MMAP_THRESHOLD_:=524288}" "${MALLOC_TRIM_THRESHOLD_:=4194304}"
    export MALLOC_MMAP_THRESHOLD_ MALLOC_TRIM_THRESHOLD_
    # With an arena for each SQLite thread, glibc keeps more freed memory.
    case @PROGRAM@ in quidditch-node) export MALLOC_ARENA_MAX="${MALLOC_ARENA_MAX:-2}" ;; esac
    # Size of the young generation in MiB. With a larger one, V8 starts a major garbage collection
    # every few seconds, which delays writes.
    young=8
    # Number of V8's garbage collection threads. One processor stays free for the main thread, so
    # that they do not delay it or the log writes.
    helpers=$(($(nproc 2> /dev/null || echo 5) - 1))
    if [ "$helpers" -lt 1 ]; then helpers=1; elif [ "$helpers" -gt 4 ]; then helpers=4; fi
    # With this title, `pgrep -f @PROGRAM@` finds the process, and `ps` shows its arguments.
    exec "$node" --max-semi-space-size="$young" --v8-pool-size="$helpers" @V8_FLAGS@ \
      --title="@PROGRAM@ $*" "$here/@MAIN@" "$@"
  fi
done

# Prefix that marks a line as an error in the systemd journal. Empty if stderr goes elsewhere.
priority=
if [ -n "${JOURNAL_STREAM:-}" ] && [ "$JOURNAL_STREAM" = "$(stat -Lc %d:%i /proc/self/fd/2)" ]; then
  priority='<3>'
fi
echo "${priority}@PROGRAM@: no Node found for $(uname -m): checked \$QUIDDITCH_NODE, $here/node," \
  "$below and $beside. Reinstall @PROGRAM@, or set QUIDDITCH_NODE." >&2
exit 78
