{{- if .Values.monitoring.dashboard.enabled }}
{{- $job := include "actd.id" . }}
{{- /* Grafana needs a distinct file name, UID and title for each release. */}}
{{- $uid := print "actd-" (sha256sum $job | trunc 12) }}
{{- $dashboard := merge (dict "uid" $uid "title" (print "actd " $job)) (.Files.Get "monitoring/dashboard.json" | mustFromJson) }}
{{- range $dashboard.templating.list }}
{{- if eq .name "job" }}{{ $_ := set . "current" (dict "text" $job "value" $job) }}{{ end }}
{{- end -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "actd.fullname" . }}-dashboard
  {{- include "actd.metadata" (list . "member" .Values.monitoring.dashboard) | nindent 2 }}
data:
  {{ $uid }}.json: {{ toJson $dashboard | quote }}
{{- end }}
