{{- define "actd.restorePod" -}}
{{- $from := .Values.restore.from }}
{{- $key := .Values.restore.decryptionSecret }}
{{- $first := print (include "actd.fullname" .) "-0" }}
{{- $peerUrl := include "actd.peerUrl" (list . $first) -}}
{{ include "actd.pod" (list . "restore" .Values.backup.podAnnotations) }}
  restartPolicy: Never
  {{- include "actd.jobInitContainers" (list . .Values.backup) | nindent 2 }}
  containers:
    - name: restore
      {{- include "actd.container" (list . (.Values.restore.resources | default .Values.resources)) | nindent 6 }}
      command: [actdutl, {{ regexMatch "^/.*[.]db([.]age)?$" $from | ternary "snapshot" "backup" }}, restore]
      args:
        - {{ quote $from }}
        - --data-dir=/data/actd
        - --name={{ $first }}
        - --initial-cluster={{ $first }}={{ $peerUrl }}
        - --initial-advertise-peer-urls={{ $peerUrl }}
        - --initial-cluster-token={{ include "actd.id" . }}
        {{- if $key }}
        - --decrypt-with=/etc/actd/backup-key/key
        {{- end }}
        {{- with .Values.restore.extraArgs }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- $env := .Values.backup.env | default list }}
      {{- if $key }}{{ $env = dict "name" "TMPDIR" "value" "/decrypted" | append $env }}{{ end }}
      {{- with $env }}
      env: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.backup.envFrom }}
      envFrom: {{- toYaml . | nindent 8 }}
      {{- end }}
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: backup, mountPath: /backup, readOnly: true}
        - {name: tmp, mountPath: /tmp}
        {{- if $key }}
        - {name: backup-key, mountPath: /etc/actd/backup-key, readOnly: true}
        - {name: decrypted, mountPath: /decrypted}
        {{- end }}
        {{- with .Values.backup.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    - {name: data, persistentVolumeClaim: {claimName: data-{{ $first }}}}
    - {name: tmp, emptyDir: {}}
    {{- with $key }}
    - {name: backup-key, secret: {secretName: {{ quote . }}}}
    # Keeps the decrypted snapshot off the node's disk.
    - {name: decrypted, emptyDir: {medium: Memory}}
    {{- end }}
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
