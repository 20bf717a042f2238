{{- with include "actd.oidc" . | fromYaml }}
# The members reload the rules, so a change restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "actd.fullname" $ }}-oidc-roles
  {{- include "actd.metadata" (list $ "member") | nindent 2 }}
data:
  roles.yaml: {{ .rules | default list | toYaml | quote }}
{{- end }}
