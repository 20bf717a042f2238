{{- $name := include "actd.fullname" . }}
{{- $member := list . "member" -}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  {{- include "actd.metadata" (list . "member" .Values.service) | nindent 2 }}
spec:
  {{- include "actd.fields" (pick .Values.service "type" "loadBalancerClass" "loadBalancerSourceRanges" "externalTrafficPolicy" "trafficDistribution") | nindent 2 }}
  selector: {{- include "actd.selector" $member | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client{{ with .Values.service.nodePort }}, nodePort: {{ . }}{{ end }}}
    {{- with .Values.service.extraPorts }}{{ toYaml . | nindent 4 }}{{ end }}
---
# Members find each other through this Service, before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-members
  {{- include "actd.metadata" $member | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "actd.selector" $member | nindent 4 }}
  ports:
    - {name: client, port: 2379, targetPort: client}
    - {name: peer, port: 2380, targetPort: peer}
