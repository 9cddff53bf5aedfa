{{- /* A Job for each volume whose data a recovery moves. The Job that stages a backup does that for its own volume. */}}
{{- if and .Values.recovery.enabled (or .Values.recovery.setAside .Values.recovery.putBack) }}
{{- $name := include "store.name" . }}
{{- range $pod, $_ := include "store.ids" . | fromJson }}
{{- if or $.Values.recovery.putBack (ne $pod (include "store.founder" $)) }}
{{- $host := printf "%s-catalog-%s" $name $pod }}
---
{{- include "store.missingClaim" (list $ $host) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-aside-{{ $pod }}-{{ $.Release.Revision }}
  labels: {{- include "store.labels" (list $ "aside") | nindent 4 }}
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{ include "store.podLabels" (list $ "aside") }}
    spec:
      restartPolicy: Never
      {{- include "store.pod" (list $ $.Values.catalog) | nindent 6 }}
      containers: {{- include "store.aside" $ | nindent 8 }}
      volumes: [{name: data, persistentVolumeClaim: {claimName: data-{{ $host }}}}]
{{- end }}
{{- end }}
{{- end }}
