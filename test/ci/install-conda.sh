#!/usr/bin/env bash
# Installs the Kubernetes API server, Helm, and SeaweedFS as an S3 server, with micromamba. Prints
# their paths as the environment variables that the tests read.
set -euo pipefail
cd "$(dirname "$0")/../support"

api_server=$(kubernetes/apiserver.sh find)
helm=${HELM:-$(./conda-program.sh helm kubernetes-helm=3.19)}
weed=${WEED:-$(./conda-program.sh weed seaweedfs=4.18)}
printf '%s\n' "QUIDDITCH_API_SERVER=$api_server" "HELM=$helm" "WEED=$weed"
