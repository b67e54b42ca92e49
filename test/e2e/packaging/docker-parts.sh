#!/usr/bin/env bash
# Makes what compose.sh needs and no registry of images is asked for, in the folder CACHE: today's
# Compose and Buildx from the Go module proxy, and what npm would fetch while the image is built.
# What is there already is kept.
set -euo pipefail

cache=$1
project=$(cd "$(dirname "$0")/../../.." && pwd)
compose_version=v5.8.1
buildx_version=v0.39.1
# Compose wants a newer Go than many machines have.
export GOTOOLCHAIN=go1.27.3 GOFLAGS=-mod=mod

plugins=$cache/cli-plugins
mkdir -p "$plugins"
plugin() { # NAME VERSION PACKAGE VARIABLE
  local path=$plugins/docker-$1 module=$cache/$1-module
  [ "$(cat "$path.version" 2> /dev/null)" != "$2" ] || return 0
  command -v go > /dev/null || { echo "there is no Go to build docker $1 with"; return 1; }
  echo "building docker $1 $2"
  rm -rf "$module"
  mkdir "$module"
  (
    cd "$module"
    # A module of its own, since `go install` refuses those that exclude versions.
    go mod init parts && go get "$3@$2" && go build -ldflags "-s -w -X $4=$2" -o "$path" "$3"
  ) > "$module/log" 2>&1 || { tail -n 5 "$module/log"; return 1; }
  echo "$2" > "$path.version"
  rm -rf "$module"
}
plugin compose "$compose_version" github.com/docker/compose/v5/cmd \
  github.com/docker/compose/v5/internal.Version
plugin buildx "$buildx_version" github.com/docker/buildx/cmd/buildx \
  github.com/docker/buildx/version.Version

# The image is built where there is no network, so npm takes everything from this folder.
lock=$(sha256sum < "$project/package-lock.json" | cut -c 1-16)
if [ ! -d "$cache/npm-$lock" ]; then
  echo "fetching what npm installs"
  rm -rf "$cache"/npm-*
  mkdir "$cache/npm-new"
  mkdir "$cache/npm-new/project"
  cp "$project/package.json" "$project/package-lock.json" "$cache/npm-new/project/"
  npm ci --prefix "$cache/npm-new/project" --cache "$cache/npm-new/cache" --ignore-scripts \
    --no-audit --no-fund --loglevel=error
  rm -rf "$cache/npm-new/project"
  mv "$cache/npm-new" "$cache/npm-$lock"
fi
