# Installs the masters of Quidditch: helm install quidditch config/kubernetes. See docs/kubernetes.md.
apiVersion: v2
name: quidditch-master
description: The masters of the Quidditch search engine, with their state in Kubernetes or in Raft
type: application
version: 0.6.0
appVersion: 0.6.0
kubeVersion: ">=1.27.0-0"
