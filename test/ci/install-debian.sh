#!/usr/bin/env bash
# As root on Debian, installs programs that some tests need: a gRPC client in Python, tools for
# network faults, etcd, kubectl, a browser, scrapers of metrics, systemd-nspawn, pip, and Java.
set -euo pipefail
[ "$(id -u)" = 0 ] && command -v apt-get > /dev/null || exit 0
export DEBIAN_FRONTEND=noninteractive

packages=(
  python3-grpcio protobuf-compiler protobuf-compiler-grpc libprotobuf-dev
  etcd-server iproute2 nftables procps e2fsprogs openssl curl xz-utils
  chromium prometheus prometheus-elasticsearch-exporter
  systemd-container mmdebstrap jq gcc libc6-dev libatomic1
)
command -v kubectl > /dev/null || packages+=(kubernetes-client)
python3 -m pip --version > /dev/null 2>&1 || packages+=(python3-pip)
command -v javac > /dev/null || packages+=(default-jdk-headless)
command -v mvn > /dev/null || packages+=(maven)

if ! dpkg -s "${packages[@]}" > /dev/null 2>&1; then
  apt-get update -qq
  # Packages that start services must not start any here.
  RUNLEVEL=1 apt-get install -y -qq --no-install-recommends "${packages[@]}"
fi
# A test uses the descriptions of the packages as documents.
[ -n "$(apt-cache dumpavail | head -n 1)" ] || apt-get update -qq
