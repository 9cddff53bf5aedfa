{{/* The number of the pod whose replica has the lowest id. That replica founds the group, so it gets the backup. */}}
{{- define "store.founder" -}}
{{- $ids := include "store.ids" . | fromJson -}}
{{- $founder := "1" -}}
{{- range $pod, $id := $ids }}{{ if lt (int $id) (int (get $ids $founder)) }}{{ $founder = $pod }}{{ end }}{{ end -}}
{{- $founder -}}
{{- end -}}

{{/* The claim of a replica's pod, unless it exists: (list $ "store-catalog-1"). */}}
{{- define "store.missingClaim" -}}
{{- $claim := printf "data-%s" (last .) -}}
{{- $ := first . -}}
{{- if not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $claim }}
  labels: {{- include "store.labels" (list $ "catalog") | nindent 4 }}
  # The StatefulSet takes it over.
  annotations: {helm.sh/resource-policy: keep}
spec: {{- include "store.claim" $ | nindent 2 }}
---
{{- end }}
{{- end -}}

{{/* The container that sets a volume's data aside, or puts it back. */}}
{{- define "store.aside" -}}
- name: aside
  {{- include "store.image" (list . "catalog-raft") | nindent 2 }}
  args:
    {{- with .Values.recovery.setAside }}
    - --set-aside={{ . }}
    {{- end }}
    {{- with .Values.recovery.putBack }}
    - --put-back={{ . }}
    {{- end }}
  resources: {{ toJson .Values.catalog.resources }}
  volumeMounts: [{name: data, mountPath: /var/lib/catalog-store}]
{{- end -}}
