apiVersion: v2
name: catalog-store
description: A Raft-replicated store for a shop's catalogue, stock and orders
type: application
version: 2.0.0
appVersion: 2.0.0
# For the first ordinal of a StatefulSet, and the sleep before a pod stops.
kubeVersion: ">=1.31.0-0"
