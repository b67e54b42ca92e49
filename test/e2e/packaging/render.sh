#!/usr/bin/env bash
# Renders the Helm chart for people without Helm: render.sh [FOLDER] writes kubernetes.yaml and
# raft.yaml, by default where the repository keeps them. HELM names the program if it is not on the
# PATH. `test/support/conda-program.sh helm kubernetes-helm=3.19` installs it and prints its path.
# Exit status: 0 = written, 77 = no Helm.
set -euo pipefail
export LC_ALL=C

chart=$(cd "$(dirname "$0")/../../../config/kubernetes" && pwd)
folder=${1:-$chart/rendered}
helm=${HELM:-helm}

command -v "$helm" > /dev/null || {
  echo "render.sh: there is no Helm; HELM=/path/to/helm names it" >&2
  exit 77
}

# By this the tests notice without Helm that the chart was changed later.
sum=$(cd "$chart" && cat Chart.yaml values.yaml templates/* | sha256sum)

render() { # FILE MODE
  {
    echo "# Written by test/e2e/packaging/render.sh from the Helm chart. Change the chart, not this file."
    echo "# kubectl apply -f config/kubernetes/crds -f config/kubernetes/rendered/$1"
    echo "# sha256 of the chart: ${sum%% *}"
    # Some builds of Helm suppose a Kubernetes that is too old for the chart.
    "$helm" template quidditch "$chart" --kube-version 1.33.0 --set "controlPlane.mode=$2"
  } > "$folder/$1"
}
render kubernetes.yaml k8s
render raft.yaml raft
