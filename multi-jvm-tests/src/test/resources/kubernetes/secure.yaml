tls:
  client: {issuerRef: {name: clients}, requireClientCertificates: true}
  peer: {issuerRef: {name: peers, kind: ClusterIssuer}}
auth: {enabled: true}
backup: {enabled: true}
flags: {quota-backend-bytes: 8000000000, enable-pprof: false, bcrypt-cost: 4}
monitoring:
  podMonitor: {enabled: true}
  prometheusRule: {enabled: true}
  dashboard: {enabled: true}
