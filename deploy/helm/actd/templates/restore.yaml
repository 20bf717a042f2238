{{- define "actd.restorePod" -}}
{{- $from := .Values.restore.from }}
{{- $first := print (include "actd.fullname" .) "-0" }}
{{- $peerUrl := include "actd.peerUrl" (list . $first) -}}
{{ include "actd.pod" (list . "restore" .Values.backup.podAnnotations) }}
  restartPolicy: Never
  {{- include "actd.jobInitContainers" (list . .Values.backup) | nindent 2 }}
  containers:
    - name: restore
      {{- include "actd.container" (list . .Values.resources) | nindent 6 }}
      command: [actdutl, {{ regexMatch "^/.*[.]db$" $from | ternary "snapshot" "backup" }}, restore]
      args:
        - {{ quote $from }}
        - --data-dir=/data/actd
        - --name={{ $first }}
        - --initial-cluster={{ $first }}={{ $peerUrl }}
        - --initial-advertise-peer-urls={{ $peerUrl }}
        - --initial-cluster-token={{ include "actd.id" . }}
        {{- with .Values.restore.extraArgs }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with .Values.backup.env }}
      env: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.backup.envFrom }}
      envFrom: {{- toYaml . | nindent 8 }}
      {{- end }}
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: backup, mountPath: /backup, readOnly: true}
        - {name: tmp, mountPath: /tmp}
        {{- with .Values.backup.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data-{{ $first }}}}
    - {name: tmp, emptyDir: {}}
    {{- include "actd.backupVolumes" (list . $from) | nindent 4 }}
{{- end }}

{{- if .Values.restore.from }}
{{- $pod := include "actd.restorePod" . -}}
# Not an init container, which would restore again whenever the first member has lost its volume.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "actd.fullname" . }}-restore-{{ print $pod .Release.Revision | sha256sum | trunc 8 }}
  {{- include "actd.metadata" (list . "restore") | nindent 2 }}
  {{- include "actd.jobOwner" . | nindent 2 }}
spec:
  backoffLimit: 2
  template: {{- $pod | nindent 4 }}
---
# The StatefulSet finds this claim by its name.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ include "actd.fullname" . }}-0
  {{- include "actd.metadata" (list . "member" (include "actd.keep" . | fromYaml) .Values.persistence) | nindent 2 }}
spec: {{- include "actd.claimSpec" .Values.persistence | nindent 2 }}
{{- end }}
