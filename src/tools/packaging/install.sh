#!/bin/sh
# Installs or upgrades quidditch-master from the unpacked tarball, on a machine with systemd but
# without dpkg. It does not change an existing configuration or data.
set -eu

here=$(dirname -- "$(readlink -f -- "$0")")
unit=quidditch-master.service

"$here/usr/lib/quidditch-master/dist/node" --version > /dev/null || {
  echo "Nothing was changed, because the Node.js of this tarball cannot run here." >&2
  echo "Install libatomic (libatomic1 on Debian), and use the tarball for $(uname -m)." >&2
  exit 1
}

# Leftover modules of an older release could be loaded instead of the new ones.
rm -rf /usr/lib/quidditch-master
cp -R --no-dereference --preserve=mode,timestamps "$here/usr" /
mkdir -p /etc/quidditch
for file in master.yml node.yml; do
  [ -e /etc/quidditch/$file ] || cp "$here/etc/quidditch/$file" /etc/quidditch/
done

systemd-sysusers quidditch.conf
systemctl enable --quiet $unit
# systemd is not running while an image is built.
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  systemctl try-restart $unit quidditch-node.service
fi
systemctl --quiet is-active $unit 2> /dev/null || {
  echo "quidditch-master is installed, but not started. Next:"
  echo "  1. list the masters of the cluster in /etc/quidditch/master.yml"
  echo "  2. systemctl start quidditch-master"
}
