{{/* `helm upgrade --reuse-values` keeps the defaults of the old chart, so a value that the previous release lacks may be missing. */}}

{{/* The prefix of all objects. Names of pods and their labels must stay within 63 characters. */}}
{{- define "store.name" -}}
{{- if or (gt (len .Release.Name) 40) (not (regexMatch "^[a-z][a-z0-9-]*$" .Release.Name)) -}}
{{- fail "the release's name becomes part of host names: use at most 40 letters, digits and dashes, and a letter first" -}}
{{- end -}}
{{- .Release.Name -}}
{{- end -}}

{{/* The full name of a Service: (list $ "order"). */}}
{{- define "store.host" -}}
{{- $ := first . -}}
{{ include "store.name" $ }}-{{ last . }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
{{- end -}}

{{/* The labels of a role: (list $ "order"). */}}
{{- define "store.labels" -}}
app.kubernetes.io/name: catalog-store
app.kubernetes.io/instance: {{ (first .).Release.Name | quote }}
app.kubernetes.io/component: {{ last . }}
{{- end -}}

{{/* The labels of a role's pods: (list $ "order"). The chart's own win, because selectors need them. */}}
{{- define "store.podLabels" -}}
{{ toJson (merge (include "store.labels" . | fromYaml) (first .).Values.podLabels) }}
{{- end -}}

{{/* An image: (list $ "order"). */}}
{{- define "store.image" -}}
{{- $ := first . -}}
{{- $repository := required "set image.repository to where you have pushed the images of make images" $.Values.image.repository -}}
image: {{ printf "%s/%s:%s" $repository (last .) ($.Values.image.tag | default $.Chart.AppVersion) | quote }}
imagePullPolicy: {{ $.Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end -}}

{{/* What all pods have: (list $ .Values.order). */}}
{{- define "store.pod" -}}
{{- $values := (first .).Values -}}
{{- $security := dict "runAsNonRoot" true "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532 "fsGroupChangePolicy" "OnRootMismatch" -}}
{{- $_ := set $security "seccompProfile" (dict "type" "RuntimeDefault") -}}
{{- range $key, $value := $values.podSecurityContext -}}
{{- if kindIs "invalid" $value }}{{ $_ := unset $security $key }}{{ else }}{{ $_ := set $security $key $value }}{{ end -}}
{{- end -}}
automountServiceAccountToken: false
# The variables of a Service named catalog-store would look like the programs' own.
enableServiceLinks: false
securityContext: {{ toJson $security }}
{{- with $values.priorityClassName }}
priorityClassName: {{ quote . }}
{{- end }}
{{- with $values.serviceAccount.name }}
serviceAccountName: {{ quote . }}
{{- end }}
{{- with $values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
nodeSelector: {{ toJson (last .).nodeSelector }}
tolerations: {{ toJson (last .).tolerations }}
{{- end -}}

{{/* The annotations of a role's pods: (list $ "order"). A change of the layout restarts them, except one of the ids: a rolling
update must not take another replica while one is being replaced. Only the archiver reads the retention and the recipients. */}}
{{- define "store.annotations" -}}
{{- $layout := include "store.layout" (list (first .) dict) -}}
{{- if ne (last .) "archive" -}}
{{- $layout = regexReplaceAll `(?m)^(keep_days|recipients|unencrypted) = .*$` $layout "" -}}
{{- end -}}
{{ toJson (merge (dict "checksum/layout" (sha256sum $layout)) (first .).Values.podAnnotations) }}
{{- end -}}

{{/* The volume with the layout, the tokens and the certificates of one holder: (list $ "order"). Being one volume, they change
together. */}}
{{- define "store.config" -}}
{{- $ := first . -}}
{{- $name := include "store.name" $ -}}
- name: config
  projected:
    defaultMode: 0440
    sources:
      - configMap: {name: {{ $name }}}
      - secret: {name: {{ $name }}-tokens}
      {{- if eq (last .) "archiver" }}
      - secret: {name: {{ include "store.archive.certificate" $ | quote }}}
      {{- else }}
      - secret: {name: {{ $name }}-tls-{{ last . }}}
      {{- end }}
      {{- if and (eq (last .) "frontend") $.Values.frontend.certificateSecret }}
      - secret:
          name: {{ quote $.Values.frontend.certificateSecret }}
          items: [{key: tls.crt, path: public.crt}, {key: tls.key, path: public.key}]
      {{- end }}
{{- end -}}

{{/* The probes of a server. The arguments are the most seconds until it listens, and the fewest until it is ready. */}}
{{- define "store.probes" -}}
startupProbe:
  httpGet: {path: /livez, port: https, scheme: HTTPS}
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: {{ div (first .) 2 }}
livenessProbe:
  httpGet: {path: /livez, port: https, scheme: HTTPS}
  timeoutSeconds: 5
  failureThreshold: 6
readinessProbe:
  httpGet: {path: /readyz, port: https, scheme: HTTPS}
  initialDelaySeconds: {{ int (last .) }}
  periodSeconds: 2
  timeoutSeconds: 5
  failureThreshold: 5
{{- end -}}

{{/* Keeps the pods of a role apart: (list $ "order" "preferred"). */}}
{{- define "store.affinity" -}}
{{- $ := first . -}}
{{- $labels := include "store.labels" (list $ (index . 1)) | fromYaml -}}
{{- $term := dict "topologyKey" $.Values.catalog.topologyKey "labelSelector" (dict "matchLabels" $labels) -}}
affinity:
  podAntiAffinity:
    {{- if eq (last .) "required" }}
    requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
    {{- else }}
    preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
    {{- end }}
{{- end -}}

{{/* What a replica's volume must be. */}}
{{- define "store.claim" -}}
accessModes: [ReadWriteOnce]
resources: {requests: {storage: {{ quote .Values.catalog.storage }}}}
{{- with .Values.catalog.storageClass }}
storageClassName: {{ quote . }}
{{- end }}
{{- end -}}

{{/* Until when empty replicas may found a store. For a tool that only runs `helm template`, each sync is an installation, and would
renew that time. Such a tool can keep neither generated certificates nor the admin token, so without both the time must be given. */}}
{{- define "store.newStoreUntil" -}}
{{- $format := "2006-01-02T15:04:05Z" -}}
{{- $hint := printf "set newStore=%s, which lets the replicas found a store within the next hour" (dateInZone $format (dateModify "1h" now) "UTC") -}}
{{- if kindIs "string" .Values.newStore -}}
{{- if gt .Values.newStore (dateInZone $format (dateModify "24h" now) "UTC") }}{{ fail (printf "newStore is more than a day ahead: %s" $hint) }}{{ end -}}
{{- .Values.newStore -}}
{{- else if or .Values.tls.generate .Values.tokens.admin -}}
{{- dateInZone $format (dateModify "15m" now) "UTC" -}}
{{- else -}}
{{- fail (printf "a tool such as Argo CD would renew newStore=true with each sync: remove it if the store exists, or else %s" $hint) -}}
{{- end -}}
{{- end -}}
