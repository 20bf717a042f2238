{{- $monitor := .Values.monitoring.podMonitor }}
{{- if $monitor.enabled }}
{{- range $component := ternary (list "member" "backup") (list "member") .Values.backup.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "actd.fullname" $ }}-{{ $component }}
  {{- include "actd.metadata" (list $ $component $monitor) | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "actd.selector" (list $ $component) | nindent 6 }}
  podMetricsEndpoints:
    {{- if and $monitor.certificateSecret (eq $component "member") }}
    - port: metrics-tls
      scheme: https
      tlsConfig:
        serverName: {{ include "actd.fullname" $ }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
        ca: {secret: {name: {{ quote $monitor.certificateSecret }}, key: ca.crt}}
        cert: {secret: {name: {{ quote $monitor.certificateSecret }}, key: tls.crt}}
        keySecret: {name: {{ quote $monitor.certificateSecret }}, key: tls.key}
    {{- else }}
    - port: metrics
    {{- end }}
      interval: {{ $monitor.interval }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ include "actd.id" $ }}{{ if eq $component "backup" }}-backup{{ end }}}
        # Unlike its address, the name of a member outlives a restart.
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
        {{- with $monitor.relabelings }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with $monitor.metricRelabelings }}
      metricRelabelings: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
