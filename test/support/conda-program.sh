#!/usr/bin/env bash
# Prints the path of a program from conda-forge. The first call installs the packages with
# micromamba, into a folder below ~/.cache/quidditch-programs (or XDG_CACHE_HOME).
#
#   conda-program.sh PROGRAM PACKAGE[=VERSION]...
set -euo pipefail

fail() { # Arguments: exit status (64 for wrong usage), message.
  echo "conda-program.sh: $2" >&2
  exit "$1"
}

[ $# -ge 2 ] || fail 64 "usage: conda-program.sh PROGRAM PACKAGE[=VERSION]..."
program=$1
shift
[[ $program =~ ^[a-z0-9][a-z0-9-]*$ ]] || fail 64 "'$program' is not the name of a program"

# Each list of packages has a separate folder, so a new version never replaces a running program.
cache=${XDG_CACHE_HOME:-$HOME/.cache}/quidditch-programs
prefix=$cache/$program-$(echo "$*" | sha256sum | cut -c 1-12)
done_marker=$prefix/installed-packages

install_packages() {
  command -v micromamba > /dev/null ||
    fail 1 "cannot install $program from conda-forge, because micromamba is not on the PATH"
  rm -rf "$prefix"
  micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge \
    "$@" >&2 || fail 1 "micromamba could not install $*; its error is above"
  [ -x "$prefix/bin/$program" ] || fail 1 "there is no program $program in $*"
  echo "$*" > "$done_marker"
}

# Concurrent calls wait for a lock, held on file descriptor 9.
mkdir -p "$cache"
exec 9> "$prefix.lock"
flock 9
if [ ! -f "$done_marker" ] || [ ! -x "$prefix/bin/$program" ]; then install_packages "$@"; fi
echo "$prefix/bin/$program"
