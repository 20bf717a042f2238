{{- define "actd.setupPod" -}}
{{ include "actd.pod" (list . "setup" .Values.setup.podAnnotations) }}
  restartPolicy: OnFailure
  {{- include "actd.jobInitContainers" (list . .Values.setup) | nindent 2 }}
  containers:
    - name: setup
      {{- include "actd.container" (list . .Values.setup.resources) | nindent 6 }}
      command: {{- list "sh" "-c" (.Files.Get "scripts/setup.sh") "setup" | toYaml | nindent 8 }}
      args:
        {{- range $flag, $value := include "actd.membershipFlags" . | fromYaml }}
        - --{{ $flag }}={{ $value }}
        {{- end }}
      env:
        {{- include "actd.clientEnv" (list . (include "actd.serviceUrl" .)) | nindent 8 }}
        - {name: ETCDCTL_DIAL_TIMEOUT, value: 2m}
        - {name: ETCDCTL_COMMAND_TIMEOUT, value: 30s}
        {{- with .Values.setup.env }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with .Values.setup.envFrom }}
      envFrom: {{- toYaml . | nindent 8 }}
      {{- end }}
      volumeMounts:
        {{- include "actd.clientMounts" . | nindent 8 }}
        {{- with .Values.setup.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    {{- include "actd.clientVolumes" . | nindent 4 }}
    {{- with .Values.setup.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}

{{- if include "actd.replicas" . | int }}
{{- $pod := include "actd.setupPod" . -}}
# Not a hook, which would wait for ready pods: after a change of the settings, new members can join only once this Job has run.
apiVersion: batch/v1
kind: Job
metadata:
  # The pod template of a Job is immutable, so each upgrade replaces the Job.
  name: {{ include "actd.fullname" . }}-setup-{{ print $pod .Release.Revision | sha256sum | trunc 8 }}
  {{- include "actd.metadata" (list . "setup") | nindent 2 }}
spec:
  # Giving up would leave a cluster that starts late without authentication.
  backoffLimit: 2147483647
  template: {{- $pod | nindent 4 }}
{{- end }}
