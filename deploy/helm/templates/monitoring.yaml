{{- $name := include "store.name" . }}
{{- $labels := merge (include "store.labels" (list . "monitoring") | fromYaml) .Values.monitoring.labels }}
{{- if .Values.monitoring.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $name }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: catalog-store, app.kubernetes.io/instance: {{ quote .Release.Name }}}
  podMetricsEndpoints:
    - port: https
      scheme: https
      interval: 15s
      authorization: {credentials: {name: {{ $name }}-prometheus-token, key: token}}
      # Pods are scraped by address, and all certificates have this name.
      tlsConfig: {serverName: localhost, ca: {secret: {name: {{ $name }}-tls-frontend, key: ca.crt}}}
      # The labels that the rules and the dashboard need.
      relabelings:
        - {targetLabel: job, replacement: catalog-store}
        - {targetLabel: cluster, replacement: {{ quote .Values.cluster }}}
        - {targetLabel: role, sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_component]}
        - {targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- with .Values.monitoring.rules }}
{{- $rules := fromYaml . }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{ toJson $labels }}
spec:
  groups: {{- required "monitoring.rules has no groups: use --set-file" $rules.groups | toYaml | nindent 4 }}
{{- end }}
