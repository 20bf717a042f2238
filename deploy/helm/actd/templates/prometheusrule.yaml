{{- $settings := .Values.monitoring.prometheusRule }}
{{- if $settings.enabled }}
{{- $job := include "actd.id" . }}
{{- /* Restricts the rules to this release, so that several releases do not repeat each other's alerts. */}}
{{- $text := .Files.Get "monitoring/alerts.yaml" | replace `job="actd` (print `job="` $job) }}
{{- $text = replace `job!=""` (printf `job=~"%s(-backup)?"` $job) $text }}
{{- with $settings.runbookUrl }}{{ $text = replace "docs/operations/alerts.md#" (print . "#") $text }}{{ end }}
{{- range $settings.disabledAlerts }}
{{- if not (contains (printf "- alert: %s\n" .) $text) }}
{{- fail (printf "monitoring.prometheusRule.disabledAlerts: there is no alert %s; see docs/operations/alerts.md" .) }}
{{- end }}
{{- end }}
{{- /* The chart knows which targets must exist, even if Prometheus has never seen them. */}}
{{- $expectedJobs := dict "ActdMembersAbsent" $job "ActdBackupAbsent" (print $job "-backup") }}
{{- $rules := list }}
{{- range $rule := (first (fromYaml $text).groups).rules }}
{{- $alert := get $rule "alert" }}
{{- with get $expectedJobs $alert }}
{{- $_ := set $rule "expr" (printf `absent(up{job=%q,namespace=%q})` . $.Release.Namespace) }}
{{- end }}
{{- if $alert }}{{ $_ := mergeOverwrite $rule.labels $settings.alertLabels }}{{ end }}
{{- if and (not (has $alert $settings.disabledAlerts)) (or $.Values.backup.enabled (not (hasPrefix "ActdBackup" $alert))) }}
{{- $rules = append $rules $rule }}
{{- end }}
{{- end -}}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "actd.fullname" . }}
  {{- include "actd.metadata" (list . "member" $settings) | nindent 2 }}
spec:
  groups:
    - name: actd
      rules: {{- toYaml $rules | nindent 8 }}
{{- end }}
