apiVersion: v2
name: rxraft
description: The voters of an RxRaft cluster, with TLS, safe rolling updates, backups and a restore
type: application
version: 0.2.0            # the release workflow sets both versions
appVersion: 0.2.0
kubeVersion: ">=1.31.0-0"
