{{- $name := include "store.name" . }}
{{- $ids := include "store.ids" . }}
{{- $layout := include "store.layout" (list . (fromJson $ids)) }}
{{- include "store.layout.check" (list . $layout) }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "store.labels" (list . "config") | nindent 4 }}
data:
  layout.toml: |
    {{- $layout | nindent 4 }}
  no-items.csv: |
    item_number,title,topic,cost,quantity
  {{- if and .Values.newStore .Release.IsInstall }}
  # A time, not a flag: it ends by itself, even if the release is never upgraded.
  new-store-until: {{ include "store.newStoreUntil" . | quote }}
  {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-members
  labels: {{- include "store.labels" (list . "config") | nindent 4 }}
  # It describes the volumes, which outlive the release.
  annotations: {helm.sh/resource-policy: keep}
data:
  cluster: {{ quote .Values.cluster }}
  ids: {{ quote $ids }}
