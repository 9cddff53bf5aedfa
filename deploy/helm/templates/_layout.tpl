{{/* The id of each pod, as JSON: {"1": 1, "2": 4, "3": 3}. Ids only grow, so an upgrade with outdated values keeps the newer ones. */}}
{{- define "store.ids" -}}
{{- $name := printf "%s-members" (include "store.name" .) -}}
{{- $count := int .Values.catalog.replicas -}}
{{- $stored := (lookup "v1" "ConfigMap" .Release.Namespace $name).data | default dict -}}
{{- $before := $stored.ids | default "{}" | fromJson -}}
{{- if and $stored (or (ne (len $before) $count) (ne $stored.cluster .Values.cluster)) -}}
{{- fail (printf "this store has cluster=%s and catalog.replicas=%d, which cannot change. If its volumes are gone for good, delete the ConfigMap %s" $stored.cluster (len $before) $name) -}}
{{- end -}}
{{- $ids := dict -}}
{{- $greatest := $count -}}
{{- range $id := $before }}{{ $greatest = max $greatest $id }}{{ end -}}
{{- range $index := until $count -}}
{{- $pod := toString (add1 $index) -}}
{{- $old := get $before $pod | default $pod | int -}}
{{- $id := max $old (get $.Values.catalog.ids $pod | default 0) | int -}}
{{- if and (gt $id $old) (le $id (int $greatest)) -}}
{{- fail (printf "catalog.ids.%s=%d: an id is never used twice; the next one is %d" $pod $id (add1 $greatest)) -}}
{{- end -}}
{{- $_ := set $ids $pod $id -}}
{{- end -}}
{{- range $pod, $_ := .Values.catalog.ids -}}
{{- if not (hasKey $ids $pod) }}{{ fail (printf "catalog.ids.%s: the pods have the numbers 1 to %d" $pod $count) }}{{ end -}}
{{- end -}}
{{- if ne (len (uniq (values $ids))) $count }}{{ fail "catalog.ids: give each pod an id of its own" }}{{ end -}}
{{- toJson $ids -}}
{{- end -}}

{{/* The layout with some ids: (list $ $ids). */}}
{{- define "store.layout" -}}
{{- $ids := last . -}}
{{- $ := first . -}}
{{- $any := ternary "[::]" "0.0.0.0" $.Values.ipv6 -}}
cluster = {{ toJson $.Values.cluster }}
allow_new_store = false
items = "no-items.csv"
{{ $.Values.layout }}
{{- range $index := until (int $.Values.catalog.replicas) }}
{{- $pod := toString (add1 $index) }}
{{- $host := printf "%s-catalog-%s.%s" (include "store.name" $) $pod (include "store.host" (list $ "catalog")) }}

[[catalog]]
id = {{ get $ids $pod | default $pod | int }}
client = "{{ $host }}:50001"
peer = "{{ $host }}:51001"
listen_client = "{{ $any }}:50001"
listen_peer = "{{ $any }}:51001"
{{- end }}

[[order]]
id = 1
address = "{{ include "store.host" (list $ "order") }}:35301"
listen = "{{ $any }}:35301"

[[frontend]]
id = 1
address = "{{ include "store.host" (list $ "frontend") }}:{{ $.Values.frontend.service.port }}"
listen = "{{ $any }}:35303"
{{- if $.Values.frontend.certificateSecret }}
certificate = "public.crt"
key = "public.key"
{{- end }}

[tls]
folder = "."

[roles]
anyone = {{ toJson $.Values.tokens.anyone }}
{{- with $.Values.archive }}
{{- if .url }}
{{- include "store.archive.check" . }}

[archive]
url = {{ toJson .url }}
{{ if .unencrypted }}unencrypted = true{{ else }}recipients = {{ toJson .recipients }}{{ end }}
keep_days = {{ int .keepDays }}
{{- end }}
{{- end }}
{{- end -}}

{{/* Refuses a layout with which no server would start: (list $ $layout). */}}
{{- define "store.layout.check" -}}
{{- if contains "AGE-SECRET-KEY-" (last .) }}{{ fail "layout has a private key, which does not belong in a ConfigMap" }}{{ end -}}
{{- /* Through tpl, because an older Helm cannot load a chart that names a function it lacks. */ -}}
{{- if semverCompare ">=3.17.0-0" (first .).Capabilities.HelmVersion.Version -}}
{{- with tpl `{{ get (fromToml .layout) "Error" }}` (dict "layout" (last .)) -}}
{{- fail (printf "layout is not valid TOML, or repeats a setting of the chart: %s" .) -}}
{{- end -}}
{{- end -}}
{{- end -}}
