{{- /* Order servers and front ends. All pods of a kind are one server of the layout, behind a Service. */}}
{{- $name := include "store.name" . }}
{{- range $role, $port := dict "order" 35301 "frontend" 35303 }}
{{- $values := get $.Values $role }}
{{- $labels := include "store.labels" (list $ $role) }}
{{- $service := $values.service | default (dict "type" "ClusterIP" "port" $port "annotations" dict) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $role }}
  labels: {{- $labels | nindent 4 }}
  annotations: {{ toJson $service.annotations }}
spec:
  type: {{ $service.type }}
  {{- if and $.Values.ipv6 (eq $role "frontend") }}
  ipFamilyPolicy: PreferDualStack
  {{- end }}
  selector: {{- $labels | nindent 4 }}
  ports: [{name: https, port: {{ $service.port }}, targetPort: https}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-{{ $role }}
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: {{ ternary 0 $values.replicas $.Values.recovery.enabled }}
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{ include "store.podLabels" (list $ $role) }}
      annotations: {{ include "store.annotations" (list $ $role) }}
    spec:
      {{- include "store.pod" (list $ $values) | nindent 6 }}
      {{- include "store.affinity" (list $ $role "preferred") | nindent 6 }}
      containers:
        - name: {{ $role }}
          {{- include "store.image" (list $ $role) | nindent 10 }}
          args: [--audit-stdout]
          ports: [{name: https, containerPort: {{ $port }}}]
          {{- include "store.probes" (list 120 0) | nindent 10 }}
          # New connections still arrive for a moment after the Service has dropped a pod.
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          resources: {{ toJson $values.resources }}
          volumeMounts:
            - {name: config, mountPath: /etc/catalog-store, readOnly: true}
            - {name: logs, mountPath: /var/lib/catalog-store}
      volumes:
        {{- include "store.config" (list $ $role) | nindent 8 }}
        - {name: logs, emptyDir: {}}
{{- end }}
