#!/usr/bin/env bash
# Downloads OpenSearch's clients for Python, Go and Java, and the tools Curator and elasticdump, which
# the tests `e2e/opensearch-*` use. Programs whose programming language is not installed are skipped,
# and their tests say what is missing.
#
# With `--programs`, it downloads the programs of `e2e/programs` instead: about 1.3 GB on disk.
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
npm_project() { # NAME FOLDER
  local project=$cache/$1/project
  cp -R "$2" "$project" && npm ci --prefix "$project" --ignore-scripts --no-audit --no-fund
}

install_python() { # NAME MANIFEST FLAG...
  install "$1" python3 "$2" \
    python3 -m pip --python "${interpreter:-$(command -v python3)}" install --no-deps \
    --target "$cache/$1" --requirement "$2" "${@:3}"
}

# The packages are only unpacked, because they exclude each other and would start services.
unpack_syslog() (
  mapfile -t packages < programs/syslog.txt
  cd "$cache/syslog" && apt-get download "${packages[@]}" || exit 1
  for file in *.deb; do dpkg-deb --extract "$file" . || exit 1; done
)

# One after the other, because Maven does not lock its local repository.
install_java() { # NAME...
  local name
  for name; do
    install "$name" mvn "programs/$name/pom.xml" mvn --quiet --batch-mode \
      --file "programs/$name/pom.xml" dependency:copy-dependencies \
      "-DoutputDirectory=$cache/$name" || return 1
  done
}

# Go adds the indirect modules to a copy of the manifest, in the versions that the program names.
build_go() ( # NAME ARGUMENT...
  cp -R "programs/$1" "$cache/$1/project" && cd "$cache/$1/project" &&
    CGO_ENABLED=0 go build -mod=mod -ldflags=-w "${@:2}"
)

install_go() { # NAME ARGUMENT...
  install "$1" go "programs/$1/go.mod" build_go "$@"
}

link_gitea() {
  local program
  program=$(../../../support/conda-program.sh gitea "$(cat programs/gitea.txt)") &&
    ln -s "${program%/*}" "$cache/gitea/bin"
}

started=()
start() {
  "$@" &
  started+=($!)
}

case $* in
  "")
    # Curator has a separate folder, because it needs an older client. It needs boto3 only for AWS.
    start install_python curator curator.txt --no-compile
    start install_python python requirements.txt
    start install java mvn pom.xml \
      mvn --quiet --batch-mode dependency:copy-dependencies "-DoutputDirectory=$cache/java"
    start install go go go.mod go build -o /dev/null .
    ;;
  --programs)
    start install_python libraries programs/libraries.txt --no-compile
    # OpenSearch Benchmark needs NumPy 1, which has no build for Python 3.13 or newer.
    interpreter=/usr/bin/python3 start install_python benchmark programs/benchmark.txt --no-compile
    start install loggers npm programs/loggers/package-lock.json \
      npm_project loggers programs/loggers
    start install syslog apt-get programs/syslog.txt unpack_syslog
    start install gitea micromamba programs/gitea.txt link_gitea
    start install_java zipkin spring-data hibernate-search
    start install_go olivere github.com/olivere/elastic/v7
    start install_go jaeger -o ../jaeger github.com/jaegertracing/jaeger/cmd/all-in-one
    # The tags select the plugins. A build with all of them takes much longer.
    start install_go telegraf -o ../telegraf \
      -tags custom,inputs.file,parsers.influx,outputs.opensearch \
      github.com/influxdata/telegraf/cmd/telegraf
    ;;
  *) echo "usage: install.sh [--programs]" >&2 && exit 64 ;;
esac
start install elasticdump npm elasticdump/package-lock.json npm_project elasticdump elasticdump

failed=0
for job in "${started[@]}"; do wait "$job" || failed=1; done
exit "$failed"
