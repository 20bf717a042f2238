{{- $name := include "actd.fullname" . }}
{{- $member := list . "member" }}
{{- $zoneSource := include "actd.zoneSource" . }}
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
      terminationGracePeriodSeconds: 90
      {{- if .Values.zones.enabled }}
      topologySpreadConstraints:
        - topologyKey: {{ .Values.zones.topologyKey | quote }}
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.zones.whenUnsatisfiable }}
          labelSelector:
            matchLabels: {{- include "actd.selector" $member | nindent 14 }}
      {{- end }}
      {{- if eq $zoneSource "node" }}
      initContainers:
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
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- if eq $zoneSource "pod" }}
            - {name: ETCD_ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['{{ .Values.zones.topologyKey }}']"}}}
            {{- end }}
            {{- range $flag, $value := merge (include "actd.flags" . | fromYaml) .Values.flags }}
            {{- /* Without toJson, a large number would get an exponent. */}}
            - {name: {{ include "actd.variable" $flag }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}}
            {{- end }}
            # For kubectl exec.
            {{- include "actd.clientEnv" (list . (include "actd.clientUrl" (list . "$(POD_NAME)"))) | nindent 12 }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
            {{- range .Values.service.extraPorts }}
            - {name: {{ .name }}, containerPort: {{ .port }}, protocol: {{ .protocol | default "TCP" }}}
            {{- end }}
          # Keeps accepting connections until the pod has left the Service on all nodes.
          lifecycle:
            preStop:
              sleep: {seconds: 5}
          # The client port serves no probes until the member has reached a quorum, so they use the metrics port.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: peer-secret, mountPath: /etc/actd/peer-secret, readOnly: true}
            {{- if $peerTls }}
            - {name: peer-tls, mountPath: /etc/actd/peer-tls, readOnly: true}
            {{- end }}
            {{- include "actd.clientMounts" . | nindent 12 }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - {name: peer-secret, secret: {secretName: {{ .Values.peerSecret.existingSecret | default (print $name "-peer") | quote }}}}
        {{- if $peerTls }}
        - {name: peer-tls, secret: {secretName: {{ quote $peerTls }}}}
        {{- end }}
        {{- if eq $zoneSource "node" }}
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
