# Installs the masters of Quidditch: helm install quidditch config/kubernetes. See docs/kubernetes.md.
apiVersion: v2
name: quidditch-master
description: The masters and data nodes of the Quidditch search engine
type: application
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.27.0-0"
