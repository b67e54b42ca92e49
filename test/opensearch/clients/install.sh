#!/usr/bin/env bash
# Downloads OpenSearch's clients for Python, Go and Java, and the tools Curator and elasticdump, which
# the tests `e2e/opensearch-*` use. Programs whose programming language is not installed are skipped,
# and their tests say what is missing.
set -uo pipefail
cd "$(dirname "$0")" || exit 1
cache=${XDG_CACHE_HOME:-$HOME/.cache}/quidditch-clients

# The copy of a manifest shows that everything in it is installed.
install() { # install NAME PROGRAM MANIFEST COMMAND...
  local target=$cache/$1 program=$2 manifest=$3
  shift 3
  if cmp -s "$manifest" "$target/${manifest##*/}" || ! command -v "$program" > /dev/null; then return 0; fi
  rm -rf "$target"
  mkdir -p "$target"
  "$@" > "$target/install.log" 2>&1 && cp "$manifest" "$target/" && return 0
  tail -n 20 "$target/install.log" >&2
  echo "install.sh: the packages in $manifest could not be installed" >&2
  return 1
}

# npm installs into the folder that has the manifests.
install_elasticdump() {
  local project=$cache/elasticdump/project
  cp -R elasticdump "$project" && npm ci --prefix "$project" --ignore-scripts --no-audit --no-fund
}

failed=0
# Curator has a separate folder, because it needs an older client. It needs boto3 only for AWS.
install curator python3 curator.txt \
  python3 -m pip install --no-deps --no-compile --target "$cache/curator" --requirement curator.txt &
curator=$!
install elasticdump npm elasticdump/package-lock.json install_elasticdump &
elasticdump=$!
install python python3 requirements.txt \
  python3 -m pip install --no-deps --target "$cache/python" --requirement requirements.txt &
python=$!
install java mvn pom.xml \
  mvn --quiet --batch-mode dependency:copy-dependencies "-DoutputDirectory=$cache/java" &
java=$!
install go go go.mod go build -o /dev/null . || failed=1
for job in "$curator" "$elasticdump" "$python" "$java"; do wait "$job" || failed=1; done
exit "$failed"
