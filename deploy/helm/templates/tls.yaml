{{- if .Values.tls.generate }}
{{- $name := include "store.name" . }}
{{- $ca := dict }}
{{- with (lookup "v1" "Secret" .Release.Namespace (printf "%s-authority" $name)).data }}
{{- $ca = buildCustomCert (get . "ca.crt") (get . "ca.key") }}
{{- else }}
{{- $ca = genCAWithKey (printf "%s authority" $name) 7300 (genPrivateKey "ecdsa") }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-authority
  labels: {{- include "store.labels" (list . "authority") | nindent 4 }}
  # Clients have copies of its certificate. No pod mounts it.
  annotations: {helm.sh/resource-policy: keep}
data:
  ca.crt: {{ b64enc $ca.Cert }}
  ca.key: {{ b64enc $ca.Key }}

{{- /* For each Secret, the holders of its certificates with their host names. */}}
{{- $replicas := dict }}
{{- range $pod, $id := include "store.ids" . | fromJson }}
{{- $host := printf "%s-catalog-%s.%s" $name $pod (include "store.host" (list $ "catalog")) }}
{{- $_ := set $replicas (printf "catalog-%d" (int $id)) (list $host) }}
{{- end }}
{{- $service := printf "%s-frontend" $name }}
{{- $fronts := list $service (printf "%s.%s" $service .Release.Namespace) (printf "%s.%s.svc" $service .Release.Namespace) }}
{{- $fronts = append $fronts (include "store.host" (list . "frontend")) }}
{{- $addresses := list }}
{{- range .Values.frontend.names }}
{{- if regexMatch `^[0-9.]+$|:` . }}{{ $addresses = append $addresses (trimAll "[]" .) }}{{ else }}{{ $fronts = append $fronts . }}{{ end }}
{{- end }}
{{- $orders := list (include "store.host" (list . "order")) }}
{{- $secrets := dict "catalog" $replicas "order" (dict "order-1" $orders) "frontend" (dict "frontend-1" $fronts) }}
{{- range list "operator" "archiver" }}{{ $_ := set $secrets . (dict . list) }}{{ end }}

{{- range $role, $holders := $secrets }}
{{- $old := lookup "v1" "Secret" $.Release.Namespace (printf "%s-tls-%s" $name $role) }}
{{- /* The addresses are part of the checksum that existing Secrets have stored. */}}
{{- $own := ternary $addresses list (eq $role "frontend") }}
{{- $issued := concat (list $ca.Cert $.Values.tls $.Values.cluster $.Values.clusterDomain $.Values.frontend.names) $own | toJson | sha256sum }}
{{- /* Those of former ids stay: the pod of such an id reads its certificate until it learns the new one. */}}
{{- $data := ternary $old.data dict (eq (dig "metadata" "annotations" "checksum/issued" "" $old) $issued) }}
{{- range $holder, $hosts := $holders }}
{{- if not (hasKey $data (printf "%s.crt" $holder)) }}
{{- /* The first name is the role. */}}
{{- $names := concat (list (printf "%s.%s" $holder $.Values.cluster)) $hosts (list "localhost") }}
{{- $new := genSignedCertWithKey (first $names) (concat (list "127.0.0.1" "::1") $own) $names (int $.Values.tls.days) $ca (genPrivateKey "ecdsa") }}
{{- $_ := set $data (printf "%s.crt" $holder) (b64enc $new.Cert) }}
{{- $_ := set $data (printf "%s.key" $holder) (b64enc $new.Key) }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-tls-{{ $role }}
  labels: {{- include "store.labels" (list $ $role) | nindent 4 }}
  annotations: {checksum/issued: {{ quote $issued }}}
data: {{- set $data "ca.crt" (b64enc $ca.Cert) | toYaml | nindent 2 }}
{{- end }}
{{- end }}
