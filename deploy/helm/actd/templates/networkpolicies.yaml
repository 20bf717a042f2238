{{- $policy := .Values.networkPolicy }}
{{- if $policy.enabled }}
{{- $clients := $policy.clientsFrom }}
{{- if not (or $clients .Values.auth.enabled .Values.tls.client.requireClientCertificates) }}
{{- if ne .Values.service.type "ClusterIP" }}
{{- fail (printf "with service.type=%s, anybody could read and write all keys; set auth.enabled, tls.client.requireClientCertificates or networkPolicy.clientsFrom" .Values.service.type) }}
{{- end }}
{{- $clients = list (dict "podSelector" dict) }}
{{- end }}
{{- range $component := ternary (list "member" "backup") (list "member") .Values.backup.enabled }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "actd.fullname" $ }}-{{ $component }}
  {{- include "actd.metadata" (list $ $component) | nindent 2 }}
spec:
  podSelector:
    matchLabels: {{- include "actd.selector" (list $ $component) | nindent 6 }}
  {{- if and ($policy.egress).enabled (eq $component "member") }}
  policyTypes: [Ingress, Egress]
  egress:
    - ports:
        - {port: 53, protocol: UDP}
        - {port: 53, protocol: TCP}
    - ports:
        - {port: 2379}
        - {port: 2380}
      to:
        - podSelector:
            matchLabels: {{- include "actd.selector" (list $ "member") | nindent 14 }}
    {{- with $policy.egress.issuer }}{{ toYaml . | nindent 4 }}{{ end }}
    {{- with $policy.egress.extra }}{{ toYaml . | nindent 4 }}{{ end }}
  {{- else }}
  policyTypes: [Ingress]
  {{- end }}
  ingress:
    - ports:
        - {port: 2381}
        {{- if and $.Values.monitoring.user (eq $component "member") }}
        - {port: 2382}
        {{- end }}
      {{- with $policy.metricsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if eq $component "member" }}
    - ports:
        - {port: 2380}
      from:
        - podSelector:
            matchLabels: {{- include "actd.selector" (list $ "member") | nindent 14 }}
    - ports:
        - {port: 2379}
        {{- range $.Values.service.extraPorts }}
        - {{ omit . "name" | toJson }}
        {{- end }}
      {{- with $clients }}
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: {{ include "actd.name" $ }}, app.kubernetes.io/instance: {{ quote $.Release.Name }}}
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- with $policy.extraIngress }}{{ toYaml . | nindent 4 }}{{ end }}
    {{- end }}
{{- end }}
{{- end }}
