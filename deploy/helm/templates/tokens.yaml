{{- $name := include "store.name" . }}
{{- $generated := dict }}
{{- if .Values.tokens.admin }}{{ $_ := set $generated "admin" (list "read" "buy" "edit" "operate") }}{{ end }}
{{- if .Values.monitoring.enabled }}{{ $_ := set $generated "prometheus" (list "operate") }}{{ end }}
{{- $file := printf "# Servers take an empty file for an accident.\n%s\n" .Values.tokens.file }}
{{- range $holder, $rights := $generated }}
{{- if regexMatch (printf `(?m)^\s*name\s*=\s*["']%s["']` $holder) $.Values.tokens.file }}
{{- fail (printf "tokens.file has a token %s, and so has the chart: rename yours" $holder) }}
{{- end }}
{{- $secret := printf "%s-%s-token" $name $holder }}
{{- $token := dig "data" "token" "" (lookup "v1" "Secret" $.Release.Namespace $secret) | b64dec | default (randAlphaNum 48) }}
{{- $file = printf "%s\n[[token]]\nname = %q\nsha256 = %q\ncan = %s\n" $file $holder (sha256sum $token) (toJson $rights) }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  labels: {{- include "store.labels" (list $ "tokens") | nindent 4 }}
data:
  token: {{ b64enc $token }}
---
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-tokens
  labels: {{- include "store.labels" (list . "tokens") | nindent 4 }}
data:
  tokens.toml: {{ b64enc $file }}
