apiVersion: v2
name: seaworthy
description: A linearizable, durable key-value server on Raft that speaks etcd's API
type: application
version: 0.7.0
appVersion: 0.7.0
# The sleep action of preStop.
kubeVersion: '>=1.30.0-0'
keywords: [raft, key-value, etcd]
