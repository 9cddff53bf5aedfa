{{/* What the archiver, the drill and the recovery need to reach the archive. */}}
{{- define "store.archive.env" -}}
{{- with .Values.archive.credentialsSecret -}}
envFrom: [{secretRef: {name: {{ quote . }}}}]
{{ end -}}
{{- if or .Values.archive.credentialsFileSecret .Values.archive.caSecret -}}
env:
  {{- if .Values.archive.credentialsFileSecret }}
  - {name: AWS_SHARED_CREDENTIALS_FILE, value: /s3/credentials}
  {{- end }}
  {{- if .Values.archive.caSecret }}
  - {name: AWS_CA_BUNDLE, value: /s3/ca.crt}
  {{- end }}
{{- end -}}
{{- end -}}

{{- define "store.archive.mounts" -}}
- {name: config, mountPath: /etc/catalog-store, readOnly: true}
- {name: scratch, mountPath: /tmp}
{{- if .Values.archive.existingClaim }}
- {name: archive, mountPath: /archive}
{{- end }}
{{- if or .Values.archive.credentialsFileSecret .Values.archive.caSecret }}
- {name: s3, mountPath: /s3, readOnly: true}
{{- end }}
{{- end -}}

{{- define "store.archive.volumes" -}}
- {name: scratch, emptyDir: {}}
{{- with .Values.archive.existingClaim }}
- {name: archive, persistentVolumeClaim: {claimName: {{ quote . }}}}
{{- end }}
{{- if or .Values.archive.credentialsFileSecret .Values.archive.caSecret }}
- name: s3
  projected:
    defaultMode: 0440
    sources:
      {{- with .Values.archive.credentialsFileSecret }}
      - secret: {name: {{ quote . }}, items: [{key: credentials, path: credentials}]}
      {{- end }}
      {{- with .Values.archive.caSecret }}
      - secret: {name: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
      {{- end }}
{{- end }}
{{- end -}}

{{/* The Secret with the archiver's certificate. Those who bring their own Secrets may have only the operator's, and an upgrade must
not stop their archive. */}}
{{- define "store.archive.certificate" -}}
{{- $holder := ternary "archiver" "operator" .Values.tls.generate -}}
{{- .Values.archive.certificateSecret | default (printf "%s-tls-%s" (include "store.name" .) $holder) -}}
{{- end -}}

{{/* Refuses settings of the archive that cannot work. The schema would print a private key, and cannot explain a combination. */}}
{{- define "store.archive.check" -}}
{{- range .recipients -}}
{{- if not (regexMatch "^age1[a-z0-9]+$" .) -}}
{{- fail "archive.recipients takes public keys, which begin with age1: age-keygen -y prints that of a private key" -}}
{{- end -}}
{{- end -}}
{{- if eq (empty .recipients) (not .unencrypted) }}{{ fail "set either archive.recipients or archive.unencrypted=true" }}{{ end -}}
{{- if and (hasPrefix "file:" .url) (not (and .existingClaim (hasPrefix "file:///archive/" (printf "%s/" .url)))) -}}
{{- fail "an archive in a folder needs archive.existingClaim, and a url within file:///archive" -}}
{{- end -}}
{{- if and (hasPrefix "s3:" .url) (not (or .credentialsSecret .credentialsFileSecret)) -}}
{{- fail "an archive in S3 needs archive.credentialsSecret or archive.credentialsFileSecret" -}}
{{- end -}}
{{- end -}}
