{{- /* The names of the pods that this upgrade removes, separated by spaces. */}}
{{- define "actd.removedPods" -}}
{{- $name := include "actd.fullname" . }}
{{- $pods := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int }}
{{- $names := list }}
{{- range untilStep (int .Values.replicaCount) $pods 1 }}{{ $names = printf "%s-%d" $name . | append $names }}{{ end }}
{{- join " " $names }}
{{- end }}

{{- /* Not empty if this upgrade takes the source away from running members. */}}
{{- define "actd.removesSource" -}}
{{- $current := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "actd.fullname" .) | dig "spec" dict }}
{{- $variable := include "actd.variable" "standby-of" | quote }}
{{- $had := and $current.replicas (contains $variable (toJson $current.template)) }}
{{- $has := or (include "actd.standby" .) (get .Values.flags "standby-of") (contains $variable (toJson .Values.extraEnv)) }}
{{- if and $had (not $has) }}true{{ end }}
{{- end }}

{{- /* Takes (list $ SCRIPT ARGUMENTS). */}}
{{- define "actd.setupPod" -}}
{{- $script := index . 1 }}
{{- $arguments := last . }}
{{- with first . -}}
{{- /* Not for a hook, which runs before Helm has created the Secret of a new user. */}}
{{- $addsUsers := eq $script "scripts/setup.sh" }}
{{- $backupUser := and $addsUsers (include "actd.backupUser" .) -}}
{{ include "actd.pod" (list . "setup" .Values.setup.podAnnotations) }}
  restartPolicy: OnFailure
  {{- include "actd.jobInitContainers" (list . .Values.setup) | nindent 2 }}
  containers:
    - name: setup
      {{- include "actd.container" (list . .Values.setup.resources) | nindent 6 }}
      command: {{- list "sh" "-c" (.Files.Get $script) "setup" | toYaml | nindent 8 }}
      args: {{- toYaml $arguments | nindent 8 }}
      env:
        {{- include "actd.clientEnv" (list . (include "actd.serviceUrl" .)) | nindent 8 }}
        - {name: ETCDCTL_DIAL_TIMEOUT, value: 2m}
        - {name: ETCDCTL_COMMAND_TIMEOUT, value: 30s}
        {{- with include "actd.removedPods" . }}
        - {name: REMOVED_PODS, value: {{ quote . }}}
        {{- end }}
        {{- with $backupUser }}
        - {name: BACKUP_USER, value: {{ quote . }}}
        - {name: BACKUP_PASSWORD_FILE, value: /etc/actd/backup-user/password}
        {{- end }}
        {{- with and $addsUsers .Values.monitoring.user }}
        - {name: MONITOR_USER, value: {{ quote . }}}
        {{- end }}
        {{- with .Values.setup.env }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with .Values.setup.envFrom }}
      envFrom: {{- toYaml . | nindent 8 }}
      {{- end }}
      volumeMounts:
        {{- include "actd.clientMounts" . | nindent 8 }}
        {{- if $backupUser }}{{ include "actd.backupUserMount" . | nindent 8 }}{{ end }}
        {{- with .Values.setup.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    {{- include "actd.clientVolumes" . | nindent 4 }}
    {{- if $backupUser }}{{ include "actd.backupUserVolume" . | nindent 4 }}{{ end }}
    {{- with .Values.setup.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
{{- end }}

{{- if include "actd.replicas" . | int }}
{{- $settings := list }}
{{- range $flag, $value := include "actd.membershipFlags" . | fromYaml }}{{ $settings = printf "--%s=%v" $flag $value | append $settings }}{{ end }}
{{- $pod := include "actd.setupPod" (list . "scripts/setup.sh" $settings) -}}
# Not a hook, which would wait for ready pods: after a change of the settings, new members can join only once this Job has run.
apiVersion: batch/v1
kind: Job
metadata:
  # The pod template of a Job is immutable, so each upgrade replaces the Job.
  name: {{ include "actd.fullname" . }}-setup-{{ print $pod .Release.Revision | sha256sum | trunc 8 }}
  {{- include "actd.metadata" (list . "setup") | nindent 2 }}
  {{- include "actd.jobOwner" . | nindent 2 }}
spec:
  # Giving up would leave a cluster that starts late with its old settings.
  backoffLimit: 2147483647
  template: {{- $pod | nindent 4 }}
{{- $hook := dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
{{- if include "actd.removesSource" . }}
{{- $check := include "actd.setupPod" (list . "scripts/require-finished.sh" list) | fromYaml }}
{{- /* Kubernetes would otherwise delete the failed pod, and its log with it. */}}
{{- $_ := set $check.spec "restartPolicy" "Never" }}
---
# Without its source, an unfinished standby would serve old data and refuse writes. If this hook fails, Helm changes no pod.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "actd.fullname" . }}-require-finished
  {{- $first := merge (dict "helm.sh/hook-weight" "-1" "helm.sh/hook-output-log-policy" "hook-failed") $hook }}
  {{- include "actd.metadata" (list . "setup" (dict "annotations" $first)) | nindent 2 }}
  {{- include "actd.jobOwner" . | nindent 2 }}
spec:
  backoffLimit: 0
  template: {{- toYaml $check | nindent 4 }}
{{- end }}
{{- if include "actd.removedPods" . }}
{{- $arguments := list (toString .Values.membership.voters) }}
---
# No pod may have a vote when it is removed. If this hook fails, Helm stops no pod.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "actd.fullname" . }}-move-votes
  {{- include "actd.metadata" (list . "setup" (dict "annotations" $hook)) | nindent 2 }}
  {{- include "actd.jobOwner" . | nindent 2 }}
spec:
  # Less than Helm's default timeout, so that the Job does not act after the upgrade has failed.
  activeDeadlineSeconds: 240
  template: {{- include "actd.setupPod" (list . "scripts/move-votes.sh" $arguments) | nindent 4 }}
{{- end }}
{{- end }}
