tls:
  client:
    issuerRef: {name: clients}
    requireClientCertificates: true
    uri: spiffe://example.org/actd
    userFrom: uri
    allowedUris: [spiffe://example.org/ns/*]
    httpLogin: true
  peer: {issuerRef: {name: peers}, uri: spiffe://example.org/peer, allowedUris: [spiffe://example.org/peer]}
auth: {enabled: true}
auditLog: {enabled: true}
oidc:
  serviceAccounts: true
  audiences: [actd]
  rules:
    - {role: app, claims: {/kubernetes.io/namespace: "123"}}
networkPolicy:
  egress:
    enabled: true
    issuer: [{to: [{ipBlock: {cidr: 192.0.2.7/32}}], ports: [{port: 6443}]}]
backup:
  enabled: true
  user: backup
  encryptTo: [age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p]
restore: {decryptionSecret: private-key}
monitoring:
  user: spiffe://example.org/ns/prometheus
  podMonitor: {enabled: true, certificateSecret: prometheus}
