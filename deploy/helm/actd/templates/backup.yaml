{{- if .Values.backup.enabled }}
{{- $name := include "actd.fullname" . }}
{{- $backup := .Values.backup }}
{{- $user := include "actd.backupUser" . }}
{{- $s3 := hasPrefix "s3://" $backup.destination }}
{{- /* Not the Service, which would spread the backup's connections over members that have applied different entries. */}}
{{- $endpoints := list }}
{{- range until (int .Values.membership.voters) }}
{{- $endpoints = include "actd.clientUrl" (list $ (printf "%s-%d" $name .)) | append $endpoints }}
{{- end -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}-backup
  {{- include "actd.metadata" (list . "backup") | nindent 2 }}
spec:
  replicas: {{ include "actd.replicas" . | int | min 1 }}
  # A backup has one writer.
  strategy: {type: Recreate}
  selector:
    matchLabels: {{- include "actd.selector" (list . "backup") | nindent 6 }}
  template:
    {{- include "actd.pod" (list . "backup" $backup.podAnnotations) | nindent 4 }}
      {{- with include "actd.extraContainers" (list . $backup.initContainers) }}
      initContainers: {{- nindent 8 . }}
      {{- end }}
      containers:
        - name: backup
          {{- include "actd.container" (list . $backup.resources) | nindent 10 }}
          command: [actdctl, backup, run]
          args:
            - {{ quote $backup.destination }}
            - --snapshot-every={{ $backup.snapshotEvery }}
            - --metrics-address=0.0.0.0:2381
            - --keep-retrying
            - --follow-restore
            {{- with $backup.keep }}
            - --keep={{ . }}
            {{- end }}
            {{- range $backup.encryptTo }}
            - --encrypt-to={{ . }}
            {{- end }}
            {{- if $s3 }}
            - --spool-dir=/backup/spool
            {{- end }}
            {{- with $backup.extraArgs }}{{ toYaml . | nindent 12 }}{{ end }}
          env:
            {{- if $user }}
            {{- include "actd.connectionEnv" (list . (join "," $endpoints)) | nindent 12 }}
            - {name: ETCDCTL_USER, value: {{ quote $user }}}
            - {name: ETCDCTL_PASSWORD_FILE, value: /etc/actd/backup-user/password}
            {{- else }}
            {{- include "actd.clientEnv" (list . (join "," $endpoints)) | nindent 12 }}
            {{- end }}
            {{- with $backup.env }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- with $backup.envFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: metrics, containerPort: 2381}
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - {name: backup, mountPath: /backup}
            {{- include "actd.clientMounts" . | nindent 12 }}
            {{- if $user }}{{ include "actd.backupUserMount" . | nindent 12 }}{{ end }}
            {{- with $backup.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- include "actd.extraContainers" (list . $backup.sidecars) | nindent 8 }}
      volumes:
        {{- include "actd.backupVolumes" (list . $backup.destination) | nindent 8 }}
        {{- include "actd.clientVolumes" . | nindent 8 }}
        {{- if $user }}{{ include "actd.backupUserVolume" . | nindent 8 }}{{ end }}
{{- if not (or $s3 $backup.persistence.existingClaim) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}-backup
  {{- include "actd.metadata" (list . "backup" (include "actd.keep" . | fromYaml) $backup.persistence) | nindent 2 }}
spec: {{- include "actd.claimSpec" $backup.persistence | nindent 2 }}
{{- end }}
{{- end }}
