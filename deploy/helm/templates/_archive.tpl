{{/* What the archiver and the recovery need to reach the archive. */}}
{{- define "store.archive.env" -}}
{{- with .Values.archive.credentialsSecret }}envFrom: [{secretRef: {name: {{ quote . }}}}]{{ end -}}
{{- end -}}

{{- define "store.archive.mounts" -}}
- {name: config, mountPath: /etc/catalog-store, readOnly: true}
- {name: scratch, mountPath: /tmp}
{{- if .Values.archive.existingClaim }}
- {name: archive, mountPath: /archive}
{{- end }}
{{- end -}}

{{- define "store.archive.volumes" -}}
- {name: scratch, emptyDir: {}}
{{- with .Values.archive.existingClaim }}
- {name: archive, persistentVolumeClaim: {claimName: {{ quote . }}}}
{{- end }}
{{- end -}}
