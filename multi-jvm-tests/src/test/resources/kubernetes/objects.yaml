# For StoredObjectsIT: inline fields, pointers to zero, and the types that have their own JSON encoding.
apiVersion: v1
kind: List
items:
- {apiVersion: v1, kind: ServiceAccount, metadata: {name: web}, automountServiceAccountToken: false}
- apiVersion: v1
  kind: Pod
  metadata: {name: web, labels: &labels {app: web}}
  spec: &pod
    serviceAccountName: web
    securityContext: {runAsUser: 0, supplementalGroups: [0, 4000]}
    tolerations: [{operator: Exists, effect: NoExecute, tolerationSeconds: -1}]
    containers:
    - name: web
      image: example.invalid/web:1
      args: ["", "--port=80", "1"]
      env: [{name: A, valueFrom: {secretKeyRef: {name: db, key: password, optional: false}}}]
      ports: [{name: http, containerPort: 80}]
      resources: {requests: {cpu: 250m, memory: 1Gi}, limits: {cpu: 2}}
      livenessProbe: {httpGet: {port: http}}
      readinessProbe: {grpc: {port: 81}}
    volumes: [{name: a, emptyDir: {}}, {name: b, configMap: {name: texts}}]
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web}
  spec: {replicas: 0, selector: &selector {matchLabels: *labels}, template: &template {metadata: {labels: *labels}, spec: *pod}}
- {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: web}, spec: {selector: *selector, template: *template}}
- {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: web}, spec: {selector: *selector, template: *template}}
- {apiVersion: apps/v1, kind: ControllerRevision, metadata: {name: web}, revision: 0, data: {a: [1, 0.5]}}
- apiVersion: batch/v1
  kind: CronJob
  metadata: {name: web}
  spec: {schedule: "*/5 * * * *", jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}}}
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: texts}
  data: {a10: "yes", a9: "1e3", a_b: "", B: "two\nlines\n", c: "*", d: "Grüße", e: "\e[2J", f: "a: b", g: "2026-01-01", h: "null"}
  binaryData: {bytes: /wA=}
- {apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {password: hunter}}
- {apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: *labels, ports: [{port: 80, targetPort: http}]}}
- {apiVersion: v1, kind: Node, metadata: {name: node}, spec: {taints: [{key: a, effect: NoSchedule}]}}
- {apiVersion: v1, kind: PersistentVolume, metadata: {name: web}, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /a}}}
- {apiVersion: v1, kind: Event, metadata: {name: web}, involvedObject: {namespace: default}, message: started}
- {apiVersion: v1, kind: PodTemplate, metadata: {name: encrypted}, template: *template}
- {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: web}, spec: {renewTime: "2026-01-01T10:42:00.120000Z"}}
- {apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: web}, spec: {maxUnavailable: 0, selector: {}}}
- {apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: web}, provisioner: example.invalid/disk}
- apiVersion: autoscaling/v2
  kind: HorizontalPodAutoscaler
  metadata: {name: web}
  spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
- apiVersion: networking.k8s.io/v1
  kind: Ingress
  metadata: {name: web}
  spec: {rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]}
- apiVersion: networking.k8s.io/v1
  kind: IngressClass
  metadata: {name: web}
  spec: {controller: example.invalid/ingress, parameters: {apiGroup: example.invalid, kind: Widget, name: a}}
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingWebhookConfiguration
  metadata: {name: web}
  webhooks:
  - name: web.example.invalid
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: {url: "https://example.invalid"}
    rules: [{apiGroups: [unused.invalid], apiVersions: ["*"], operations: [CREATE], resources: ["*"]}]
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: {name: widgets.example.invalid}
  spec:
    group: example.invalid
    names: {kind: Widget, plural: widgets}
    scope: Cluster
    versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
