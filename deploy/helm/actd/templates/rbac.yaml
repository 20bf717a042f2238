{{- $name := include "actd.fullname" . }}
{{- $member := list . "member" }}
{{- $account := include "actd.serviceAccount" $member }}
{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $account }}
  {{- include "actd.metadata" (list . "member" .Values.serviceAccount) | nindent 2 }}
automountServiceAccountToken: {{ .Values.serviceAccount.automount }}
{{- if and (or .Values.backup.enabled .Values.restore.from) (not .Values.backup.existingServiceAccount) }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-backup
  {{- include "actd.metadata" (list . "backup" (dict "annotations" .Values.backup.serviceAccountAnnotations)) | nindent 2 }}
automountServiceAccountToken: {{ .Values.serviceAccount.automount }}
{{- end }}
{{- end }}
{{- if and (eq (include "actd.zoneSource" .) "node") .Values.rbac.create }}
{{- if eq $account "default" }}
{{- fail "the members need a ClusterRole to read their zone, which the account default must not get; set serviceAccount.name, or zones.enabled=false" }}
{{- end }}
{{- $role := printf "actd:%s:%s" .Release.Namespace $name }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  {{- include "actd.labelsAndAnnotations" $member | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  {{- include "actd.labelsAndAnnotations" $member | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ quote $role }}}
subjects:
  - {kind: ServiceAccount, name: {{ quote $account }}, namespace: {{ quote .Release.Namespace }}}
{{- end }}
