{{- $keys := dict }}
{{- if not .Values.peerSecret.existingSecret }}{{ $_ := set $keys "peer" "secret" }}{{ end }}
{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) }}{{ $_ := set $keys "root" "password" }}{{ end }}
{{- if and (include "actd.backupUser" .) (not .Values.backup.passwordSecret) }}{{ $_ := set $keys "backup-user" "password" }}{{ end }}
{{- range $suffix, $key := $keys }}
{{- $name := print (include "actd.fullname" $) "-" $suffix }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  {{- /* It outlives the release, as the volumes do. */}}
  {{- include "actd.metadata" (list $ "member" (dict "annotations" (dict "helm.sh/resource-policy" "keep"))) | nindent 2 }}
# helm template cannot look up the current value, and a new one would lock out each pod that restarts.
immutable: true
data:
  {{ $key }}: {{ lookup "v1" "Secret" $.Release.Namespace $name | dig "data" $key (randAlphaNum 48 | b64enc) | quote }}
{{- end }}
