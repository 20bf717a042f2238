{{- $name := include "actd.fullname" . }}
{{- range $side, $tls := .Values.tls }}
{{- if $tls.issuerRef }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $side }}
  {{- include "actd.metadata" (list $ "member") | nindent 2 }}
spec:
  secretName: {{ include "actd.tlsSecret" (list $ $side) }}
  {{- with include "actd.fields" (dict "labels" $.Values.commonLabels) }}
  secretTemplate: {{- nindent 4 . }}
  {{- end }}
  issuerRef: {{- toYaml $tls.issuerRef | nindent 4 }}
  # A common name would be a user name.
  subject:
    organizations: [actd]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
  usages: [digital signature, server auth, client auth]
  {{- with $tls.uri }}
  uris: [{{ quote . }}]
  {{- end }}
  dnsNames:
    - "*.{{ include "actd.domain" $ }}"
    - {{ include "actd.domain" $ }}
    {{- if eq $side "client" }}
    - {{ $name }}
    - {{ $name }}.{{ $.Release.Namespace }}
    - {{ $name }}.{{ $.Release.Namespace }}.svc
    - {{ $name }}.{{ $.Release.Namespace }}.svc.{{ $.Values.clusterDomain }}
    {{- with $tls.extraDnsNames }}{{ toYaml . | nindent 4 }}{{ end }}
    {{- end }}
{{- end }}
{{- end }}
