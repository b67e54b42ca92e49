#!/usr/bin/env bash
# The npm package from a git address, installed by the command of docs/install.md into an empty
# prefix, and the README's first commands with it: without the checkout, compilers, or any program
# but those that npm, git and a shell script need. npm installs and builds a clone for it, which
# takes minutes, so it is for people. NPM names another npm than the machine's. Needs root.
# Ends with 0 = all passed, 1 = a check failed.
set -euo pipefail

cd "$(dirname "$0")/../../.."
. test/e2e/packaging/checks.sh
work=$(mktemp -d -p /var/tmp)
trap 'rm -rf "$work"' EXIT
git clone --quiet --bare . "$work/project.git"
node=$(echo "$PWD"/node_modules/node-linux-*/bin/node)

mkdir "$work/tools"
for program in basename bash dirname env git node npm readlink sed sh sleep uname; do
  ln -s "$(PATH=/usr/local/bin:/usr/bin:/bin command -v $program)" "$work/tools/"
done
if [ -n "${NPM:-}" ]; then ln -sf "$(readlink -f "$NPM")" "$work/tools/npm"; fi

# Words before a command that sees neither the checkout nor other programs.
hide='mount -t tmpfs tmpfs "$1"; mount -t tmpfs tmpfs /tmp; ip link set lo up; cd "$2"'
apart=(sh -euc "$hide; shift 2; exec \"\$@\""
  apart "$PWD" "$work"
  env --ignore-environment "PATH=$work/tools" "HOME=$HOME" "npm_config_prefix=$work/prefix"
  "NODE_EXTRA_CA_CERTS=${NODE_EXTRA_CA_CERTS:-}")

# What npm cannot do, and what it says then.
says_remedy() {
  ! unshare --mount "${apart[@]}" npm install -g "git+file://$work/project.git" \
    > "$work/refused" 2>&1 && grep -F 'npm install -g "$(npm pack --silent git+URL)"' "$work/refused"
}
installs() {
  "$node" test/support/run-block.mjs docs/install.md 'npm pack --silent' \
    "/srv/git/quidditch-master.git=$work/project.git" -- unshare --mount "${apart[@]}"
}
runs() {
  "$node" test/support/run-block.mjs README.md 'dist/quidditch-admin index show books' \
    "dist/=$work/prefix/bin/" \
    -- unshare --net --mount --pid --fork --mount-proc --kill-child "${apart[@]}" |
    grep 'index books: green'
}
check "npm install -g of a git address names the command that works" says_remedy
check "the page's command installs it" quietly installs
check "a master, a data node and an index run" runs
exit "$failed"
