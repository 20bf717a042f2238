{{- range .Values.extraDeploy }}
{{- $object := tpl (kindIs "string" . | ternary . (toYaml .)) $ }}
---
{{ $object }}
{{- end }}
