{{- $name := include "actd.fullname" . }}
{{- $member := list . "member" }}
{{- $zoneSource := include "actd.zoneSource" . }}
{{- $standbyTls := (include "actd.standby" . | fromYaml).existingSecret }}
{{- $standbyPassword := (include "actd.standby" . | fromYaml).passwordSecret }}
{{- $oidc := include "actd.oidc" . | fromYaml }}
{{- $peerTls := include "actd.tlsSecret" (list . "peer") -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  {{- include "actd.metadata" $member | nindent 2 }}
data:
  {{- range $flag, $value := include "actd.initialFlags" . | fromYaml }}
  {{ include "actd.variable" $flag }}: {{ quote $value }}
  {{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  {{- include "actd.metadata" $member | nindent 2 }}
spec:
  serviceName: {{ $name }}-members
  replicas: {{ include "actd.replicas" . }}
  # No member is ready without a quorum. Rolling updates still replace one pod at a time.
  podManagementPolicy: Parallel
  # Lets clients reconnect to a restarted member before the next one stops.
  minReadySeconds: 10
  selector:
    matchLabels: {{- include "actd.selector" $member | nindent 6 }}
  template:
    {{- include "actd.pod" (list . "member" .Values.podAnnotations) | nindent 4 }}
      # Covers the preStop hook and all steps of a shutdown (docs/how-to/rolling-restart.md).
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- if or .Values.zones.enabled .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- if .Values.zones.enabled }}
        - topologyKey: {{ .Values.zones.topologyKey | quote }}
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zones.whenUnsatisfiable }}
          labelSelector:
            matchLabels: {{- include "actd.selector" $member | nindent 14 }}
        {{- end }}
        {{- range .Values.topologySpreadConstraints }}
        {{- $members := dict "labelSelector" (dict "matchLabels" (include "actd.selector" $member | fromYaml)) }}
        - {{ hasKey . "labelSelector" | ternary . (merge $members .) | toJson }}
        {{- end }}
      {{- end }}
      {{- if or .Values.initContainers (eq $zoneSource "node") }}
      initContainers:
        {{- include "actd.extraContainers" (list . .Values.initContainers) | nindent 8 }}
        {{- if eq $zoneSource "node" }}
        - name: zone
          {{- include "actd.container" (list . .Values.resources) | nindent 10 }}
          command: {{- list "sh" "-c" (.Files.Get "scripts/zone.sh") | toYaml | nindent 12 }}
          env:
            - {name: TOPOLOGY_KEY, value: {{ .Values.zones.topologyKey | quote }}}
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: api, mountPath: /etc/actd/api, readOnly: true}
        {{- end }}
      {{- end }}
      containers:
        - name: actd
          {{- include "actd.container" (list . .Values.resources) | nindent 10 }}
          {{- if eq $zoneSource "node" }}
          command: [sh, -c, 'export ETCD_ZONE="$(cat /data/zone)"; exec actd']
          {{- else }}
          command: [actd]
          {{- end }}
          envFrom:
            - configMapRef: {name: {{ $name }}}
            {{- with .Values.extraEnvFrom }}{{ toYaml . | nindent 12 }}{{ end }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- if eq $zoneSource "pod" }}
            - {name: ETCD_ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ .Values.zones.topologyKey }}']"}}}
            {{- end }}
            {{- $flags := merge (include "actd.flags" . | fromYaml) .Values.flags }}
            {{- /* The dashboard's latency panel needs a histogram for each method. */}}
            {{- if .Values.monitoring.dashboard.enabled }}{{ $_ := merge $flags (dict "metrics" "extensive") }}{{ end }}
            {{- range $flag, $value := $flags }}
            - {name: {{ include "actd.variable" $flag }}, value: {{ include "actd.flagValue" $value | quote }}}
            {{- end }}
            # For kubectl exec.
            {{- include "actd.clientEnv" (list . (include "actd.clientUrl" (list . "$(POD_NAME)"))) | nindent 12 }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
            {{- if .Values.monitoring.user }}
            - {name: metrics-tls, containerPort: 2382}
            {{- end }}
            {{- range .Values.service.extraPorts }}
            - {name: {{ .name }}, containerPort: {{ .port }}, protocol: {{ .protocol | default "TCP" }}}
            {{- end }}
          # Keeps accepting connections until the pod has left the Service on all nodes.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          {{- range $probe, $defaults := include "actd.probes" . | fromYaml }}
          {{ $probe }}: {{- mergeOverwrite $defaults (get $.Values $probe | default dict) | toYaml | nindent 12 }}
          {{- end }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: peer-secret, mountPath: /etc/actd/peer-secret, readOnly: true}
            {{- if .Values.auth.enabled }}
            - {name: root-password, mountPath: /etc/actd/root, readOnly: true}
            {{- end }}
            {{- if $peerTls }}
            - {name: peer-tls, mountPath: /etc/actd/peer-tls, readOnly: true}
            {{- end }}
            {{- if $standbyTls }}
            - {name: standby-tls, mountPath: /etc/actd/standby-tls, readOnly: true}
            {{- end }}
            {{- if $standbyPassword }}
            - {name: standby-user, mountPath: /etc/actd/standby-user, readOnly: true}
            {{- end }}
            {{- if $oidc }}
            # With a subPath, Kubernetes would not update the rules.
            - {name: oidc-roles, mountPath: /etc/actd/oidc-roles, readOnly: true}
            {{- end }}
            {{- if $oidc.serviceAccounts }}
            - {name: api, mountPath: /etc/actd/api, readOnly: true}
            {{- end }}
            {{- if $oidc.caConfigMap }}
            - {name: oidc-ca, mountPath: /etc/actd/oidc-ca, readOnly: true}
            {{- end }}
            {{- include "actd.clientMounts" . | nindent 12 }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- include "actd.extraContainers" (list . .Values.sidecars) | nindent 8 }}
      volumes:
        - {name: peer-secret, secret: {secretName: {{ .Values.peerSecret.existingSecret | default (print $name "-peer") | quote }}}}
        {{- if .Values.auth.enabled }}
        - {name: root-password, secret: {secretName: {{ include "actd.rootSecret" . | quote }}}}
        {{- end }}
        {{- if $peerTls }}
        - {name: peer-tls, secret: {secretName: {{ quote $peerTls }}}}
        {{- end }}
        {{- if $standbyTls }}
        # The Secret may be deleted together with the source, and a finished standby starts without it.
        - {name: standby-tls, secret: {secretName: {{ quote $standbyTls }}, optional: true}}
        {{- end }}
        {{- with $standbyPassword }}
        - {name: standby-user, secret: {secretName: {{ quote . }}, optional: true}}
        {{- end }}
        {{- if $oidc }}
        - {name: oidc-roles, configMap: {name: {{ $name }}-oidc-roles}}
        {{- end }}
        {{- with $oidc.caConfigMap }}
        - {name: oidc-ca, configMap: {name: {{ quote . }}}}
        {{- end }}
        {{- if or (eq $zoneSource "node") $oidc.serviceAccounts }}
        - name: api
          projected:
            sources:
              - serviceAccountToken: {path: token}
              - configMap: {name: kube-root-ca.crt}
        {{- end }}
        {{- include "actd.clientVolumes" . | nindent 8 }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        {{- /* Kubernetes does not allow changing this template, so it never has the common labels and annotations. */}}
        {{- include "actd.fields" (pick .Values.persistence "labels" "annotations") | nindent 8 }}
      spec: {{- include "actd.claimSpec" .Values.persistence | nindent 8 }}
{{- if .Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  {{- include "actd.metadata" $member | nindent 2 }}
spec:
  # Any pod may be a voter.
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "actd.selector" $member | nindent 6 }}
{{- end }}
