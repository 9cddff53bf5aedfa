{{- if .Values.drill.schedule }}
{{- if not .Values.archive.url }}{{ fail "the drill needs archive.url" }}{{ end }}
{{- if not (or .Values.tls.generate .Values.archive.certificateSecret) }}
{{- fail "with tls.generate=false, the drill needs archive.certificateSecret" }}
{{- end }}
{{- $identity := .Values.drill.identitySecret }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "store.name" . }}-drill
  labels: {{- include "store.labels" (list . "drill") | nindent 4 }}
spec:
  schedule: {{ quote .Values.drill.schedule }}
  suspend: {{ .Values.recovery.enabled }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      # A drill that hangs must not keep the next one from starting.
      activeDeadlineSeconds: 86400
      template:
        metadata:
          labels: {{ include "store.podLabels" (list . "drill") }}
          annotations: {{ toJson .Values.podAnnotations }}
        spec:
          restartPolicy: Never
          {{- include "store.pod" (list . .Values.archive) | nindent 10 }}
          {{- if .Values.archive.existingClaim }}
          # The volume may fit only one node.
          affinity:
            podAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                - topologyKey: kubernetes.io/hostname
                  labelSelector: {matchLabels: {{ include "store.labels" (list . "archive") | fromYaml | toJson }}}
          {{- end }}
          containers:
            - name: drill
              {{- include "store.image" (list . "catalog-raft") | nindent 14 }}
              command: [catalogctl, archive, verify{{ if $identity }}, --identity=/identity/identity{{ end }}]
              {{- include "store.archive.env" . | nindent 14 }}
              resources: {{ toJson .Values.catalog.resources }}
              volumeMounts:
                {{- include "store.archive.mounts" . | nindent 16 }}
                {{- if $identity }}
                - {name: identity, mountPath: /identity, readOnly: true}
                {{- end }}
          volumes:
            {{- include "store.config" (list . "archiver") | nindent 12 }}
            {{- include "store.archive.volumes" . | nindent 12 }}
            {{- if $identity }}
            - {name: identity, secret: {secretName: {{ quote $identity }}, defaultMode: 0440}}
            {{- end }}
{{- end }}
