{{- $name := include "actd.fullname" . }}
{{- $member := list . "member" -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  {{- include "actd.metadata" $member | nindent 2 }}
{{- if or .Values.backup.enabled .Values.restore.from }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-backup
  {{- include "actd.metadata" (list . "backup") | nindent 2 }}
  {{- with .Values.backup.serviceAccountAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- if eq (include "actd.zoneSource" .) "node" }}
{{- $role := printf "actd:%s:%s" .Release.Namespace $name }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels: {{- include "actd.labels" $member | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels: {{- include "actd.labels" $member | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
