{{- $name := include "store.name" . }}
{{- $labels := include "store.labels" (list . "catalog") }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-catalog
  labels: {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  # A replica is ready only once it has found the others.
  publishNotReadyAddresses: true
  selector: {{- $labels | nindent 4 }}
  ports: [{name: https, port: 50001}, {name: peer, port: 51001}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-catalog
  labels: {{- $labels | nindent 4 }}
spec:
  serviceName: {{ $name }}-catalog
  replicas: {{ ternary 0 .Values.catalog.replicas .Values.recovery.enabled }}
  ordinals: {start: 1}
  # Founding needs all replicas at once.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{ include "store.podLabels" (list . "catalog") }}
      annotations: {{ include "store.annotations" (list . "catalog") }}
    spec:
      {{- include "store.pod" (list . .Values.catalog) | nindent 6 }}
      {{- include "store.affinity" (list . "catalog" .Values.catalog.antiAffinity) | nindent 6 }}
      containers:
        - name: catalog
          {{- include "store.image" (list . "catalog-raft") | nindent 10 }}
          args: [--audit-stdout]
          env:
            - name: CATALOG_STORE_HOST
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: CATALOG_STORE_NEW_STORE_UNTIL
              valueFrom: {configMapKeyRef: {name: {{ $name }}, key: new-store-until, optional: true}}
          ports: [{name: https, containerPort: 50001}, {name: peer, containerPort: 51001}]
          # A day: a replica does not listen while it restores a backup, or waits for a new id.
          # The probe makes the pause of a rolling update: with Parallel, older Kubernetes ignores a StatefulSet's minReadySeconds.
          {{- include "store.probes" (list 86400 .Values.catalog.minReadySeconds) | nindent 10 }}
          resources: {{ toJson .Values.catalog.resources }}
          volumeMounts:
            - {name: config, mountPath: /etc/catalog-store, readOnly: true}
            - {name: data, mountPath: /var/lib/catalog-store}
      volumes: {{- include "store.config" (list . "catalog") | nindent 8 }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {{- include "store.claim" . | nindent 8 }}
