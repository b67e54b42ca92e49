#!/usr/bin/env bash
# Makes a small Debian with systemd in CACHE/debian, unless it is there: what the machines of
# machines.sh begin with, and the base image of compose.sh.
# A second argument names one more package, and the folder is then CACHE/debian-PACKAGE.
set -euo pipefail

root=$1/debian${2:+-$2}
[ ! -d "$root" ] || exit 0
echo "fetching Debian's packages"
mkdir -p "$1"
rm -rf "$root.new"
mmdebstrap --quiet --format=directory --variant=minbase \
  "--include=systemd,systemd-sysv,procps,libatomic1${2:+,$2}" bookworm "$root.new"
mv "$root.new" "$root"
