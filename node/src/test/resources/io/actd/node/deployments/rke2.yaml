# The configuration file of RKE2's static pod, with extra arguments. It has no advertise-client-urls.
auto-compaction-retention: 1
quota-backend-bytes: 8.589934592e+09
cipher-suites:
- TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
- TLS_RSA_WITH_AES_256_GCM_SHA384
data-dir: $DIR/data
election-timeout: 5000
heartbeat-interval: 500
snapshot-count: 10000
experimental-initial-corrupt-check: true
experimental-watch-progress-notify-interval: 5000000000
initial-advertise-peer-urls: https://$PEER
initial-cluster: server-1-5f2c9a1e=https://$PEER
initial-cluster-state: new
listen-client-http-urls: https://$HTTP
listen-client-urls: https://$CLIENT
listen-metrics-urls: http://$METRICS
listen-peer-urls: https://$PEER
log-outputs:
- stderr
logger: zap
name: server-1-5f2c9a1e
socket-options:
  reuse-address: true
  reuse-port: true
client-transport-security:
  cert-file: $DIR/server.crt
  client-cert-auth: true
  key-file: $DIR/server.key
  trusted-ca-file: $DIR/ca.crt
peer-transport-security:
  cert-file: $DIR/peer.crt
  client-cert-auth: true
  key-file: $DIR/peer.key
  trusted-ca-file: $DIR/ca.crt
