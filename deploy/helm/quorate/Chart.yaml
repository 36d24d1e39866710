apiVersion: v2
name: quorate
description: An etcd v3-compatible, Raft-replicated key-value server
type: application
version: 0.12.0
appVersion: 0.12.0
keywords: [etcd, raft, key-value]
