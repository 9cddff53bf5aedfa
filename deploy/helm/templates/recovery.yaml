{{- /* --reuse-values would carry an old --until into the next recovery, which would then drop all later orders. */}}
{{- if and .Values.recovery.args (not .Values.recovery.enabled) }}
{{- fail "recovery.args is only for one recovery: remove it, as with --set-json 'recovery.args=[]'" }}
{{- end }}
{{- if and .Values.recovery.enabled (not .Values.recovery.putBack) }}
{{- $name := include "store.name" . }}
{{- $isArchive := eq .Values.recovery.from "archive" }}
{{- if and $isArchive (not .Values.archive.url) }}{{ fail "recovery needs archive.url, or recovery.from=stdin" }}{{ end }}
{{- if and $isArchive .Values.archive.recipients (not .Values.recovery.identitySecret) }}
{{- fail "the archive is encrypted: set recovery.identitySecret" }}
{{- end }}
{{- $host := printf "%s-catalog-%s" $name (include "store.founder" .) }}
{{- include "store.missingClaim" (list . $host) }}
{{- $labels := include "store.labels" (list . "recovery") }}
apiVersion: batch/v1
kind: Job
metadata:
  # A Job cannot be changed, so each attempt has its own.
  name: {{ $name }}-recovery-{{ .Release.Revision }}
  labels: {{- $labels | nindent 4 }}
spec:
  # An attempt fails if the replica has not stopped yet.
  backoffLimit: {{ ternary 2 0 $isArchive }}
  template:
    metadata:
      labels: {{ include "store.podLabels" (list . "recovery") }}
    spec:
      restartPolicy: Never
      {{- include "store.pod" (list . .Values.catalog) | nindent 6 }}
      {{- if or $isArchive .Values.recovery.setAside }}
      initContainers:
      {{- end }}
      {{- if $isArchive }}
        - name: recover
          {{- include "store.image" (list . "catalog-raft") | nindent 10 }}
          args:
            - --recover
            - {{ quote .Values.archive.url }}
            - /tmp/recovered.backup
            {{- if .Values.recovery.identitySecret }}
            - --identity=/identity/identity
            {{- end }}
            {{- range .Values.recovery.args }}
            - {{ kindIs "float64" . | ternary (int64 .) . | quote }}
            {{- end }}
          {{- include "store.archive.env" . | nindent 10 }}
          resources: {{ toJson .Values.catalog.resources }}
          volumeMounts:
            {{- include "store.archive.mounts" . | nindent 12 }}
            {{- if .Values.recovery.identitySecret }}
            - {name: identity, mountPath: /identity, readOnly: true}
            {{- end }}
      {{- end }}
      {{- if .Values.recovery.setAside }}
        {{- include "store.aside" . | nindent 8 }}
      {{- end }}
      containers:
        - name: restore
          {{- include "store.image" (list . "catalog-raft") | nindent 10 }}
          args: [--host, {{ $host }}, --restore, {{ ternary "/tmp/recovered.backup" "-" $isArchive | quote }}]
          stdin: {{ not $isArchive }}
          stdinOnce: {{ not $isArchive }}
          resources: {{ toJson .Values.catalog.resources }}
          volumeMounts:
            - {name: config, mountPath: /etc/catalog-store, readOnly: true}
            - {name: scratch, mountPath: /tmp}
            - {name: data, mountPath: /var/lib/catalog-store}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: data-{{ $host }}}}
        {{- include "store.config" (list . "catalog") | nindent 8 }}
        {{- include "store.archive.volumes" . | nindent 8 }}
        {{- if and $isArchive .Values.recovery.identitySecret }}
        - {name: identity, secret: {secretName: {{ quote .Values.recovery.identitySecret }}, defaultMode: 0440}}
        {{- end }}
{{- end }}
