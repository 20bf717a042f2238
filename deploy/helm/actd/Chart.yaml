apiVersion: v2
name: actd
description: A strongly consistent key-value store that serves the etcd v3 API
type: application
version: 0.7.0
appVersion: "0.7.0"
# The preStop hook uses the sleep action.
kubeVersion: ">=1.30.0-0"
keywords: [etcd, key-value, raft]
