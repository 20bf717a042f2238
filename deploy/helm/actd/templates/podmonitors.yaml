{{- $monitor := .Values.monitoring.podMonitor }}
{{- if $monitor.enabled }}
{{- range $component := ternary (list "member" "backup") (list "member") .Values.backup.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "actd.fullname" $ }}-{{ $component }}
  {{- include "actd.metadata" (list $ $component) | nindent 2 }}
    {{- with $monitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "actd.selector" (list $ $component) | nindent 6 }}
  podMetricsEndpoints:
    - port: metrics
      interval: {{ $monitor.interval }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ include "actd.id" $ }}{{ if eq $component "backup" }}-backup{{ end }}}
        # Unlike its address, the name of a member outlives a restart.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
{{- end }}
{{- end }}
