{{- if .Values.archive.url }}
{{- $labels := include "store.labels" (list . "archive") }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "store.name" . }}-archive
  labels: {{- $labels | nindent 4 }}
spec:
  replicas: {{ ternary 0 1 .Values.recovery.enabled }}
  {{- if .Values.archive.existingClaim }}
  # The volume may not fit two pods. With S3, two archivers do no harm, and an update leaves no pause.
  strategy: {type: Recreate}
  {{- end }}
  selector:
    matchLabels: {{- $labels | nindent 6 }}
  template:
    metadata:
      labels: {{ include "store.podLabels" (list . "archive") }}
      annotations: {{ include "store.annotations" (list . "archive") }}
    spec:
      {{- include "store.pod" (list . .Values.archive) | nindent 6 }}
      containers:
        - name: archive
          {{- include "store.image" (list . "catalog-raft") | nindent 10 }}
          command: [catalogctl, archive, run]
          {{- include "store.archive.env" . | nindent 10 }}
          resources: {{ toJson .Values.archive.resources }}
          volumeMounts: {{- include "store.archive.mounts" . | nindent 12 }}
      volumes:
        {{- include "store.config" (list . "archiver") | nindent 8 }}
        {{- include "store.archive.volumes" . | nindent 8 }}
{{- end }}
