# See docs/operating/kubernetes.md.

# The name of all objects. Default: that of the release, with `-seaworthy` unless it contains that.
# Set it only at the installation: another name makes a new, empty cluster.
fullnameOverride: ''

# Further labels of all objects and pods. They are not added to selectors, or to the volumes of the nodes.
commonLabels: {}

# The number of nodes. Three survive the loss of one, five of two.
replicas: 3

# Lets the nodes read their StatefulSet, with a Role for that alone, and keep the members in step with `replicas`.
# Without it, run `seaworthy member remove` for each node before you lower `replicas`, and restart the
# first pod after you raise `replicas` from 1.
followReplicas: true

image:
  repository: seaworthy-server
  # Default: the version of the chart.
  tag: ''
  # Pins the image, as sha256:….
  digest: ''
  # Default: IfNotPresent, but Never for the bare name seaworthy-server, which is not ours on Docker Hub.
  pullPolicy: ''
  # Names of Secrets.
  pullSecrets: []

# The quota of the store follows from the memory limit. Request as much as the limit if the store will fill.
resources:
  requests: { cpu: 500m, memory: 512Mi }
  limits: { memory: 2Gi }

# The volume of each node. Kubernetes refuses to change these later.
storage:
  size: 10Gi
  # Default: the default class of the cluster.
  className: ''

# Further options of the server, by the names of their flags: { log-level: debug }.
options: {}

# Further environment variables of the nodes, as in a container's `env`. Those that the chart sets are refused.
extraEnv: []

peerSecret:
  # A Secret with the key `secret`, of at least 16 bytes. Default: one is generated at the installation, and kept.
  existingSecret: ''

tls:
  enabled: false
  # A Secret with tls.crt, tls.key and ca.crt, for NAME.NAMESPACE.svc and *.NAME-peers.NAMESPACE.svc.
  existingSecret: ''
  # Instead of that Secret: the issuer from which cert-manager gets it, such as { name: my-ca, kind: ClusterIssuer }.
  certManager:
    issuerRef: {}
  # Further names for the certificate of cert-manager.
  extraNames: []
  requireClientCert: false
  # Also accepts and makes unencrypted connections, while a running cluster changes to TLS.
  optional: false

auth:
  # Creates the user `root` and turns access control on, unless the cluster has users.
  # To do without it, also set tls.requireClientCert, or options.insecure if every pod may read and change all data.
  enabled: true
  # A Secret with the key `password`, of at least 8 characters. Default: one is generated, and kept.
  existingSecret: ''

backup:
  enabled: false
  schedule: '0 * * * *'
  # Older backups are deleted after each successful one.
  keep: 24
  # A backup that takes longer fails, so that the next one can start.
  deadlineSeconds: 3000
  # The claim for the backups. Default: one is made with `storage`, and kept.
  existingClaim: ''
  storage:
    size: 20Gi
    className: ''
    accessMode: ReadWriteOnce
  # A Secret with the key `key`, which encrypts the backups.
  keySecret: ''
  # A Secret with the key `token`, of a user with the role root. Default: the password of `auth`.
  tokenSecret: ''
  resources:
    requests: { cpu: 100m, memory: 128Mi }

# Stores every write in an object store, from which the cluster can be restored to any second.
archive:
  # Turns the archiver on, as s3://BUCKET/PREFIX.
  target: ''
  # How far back a restore can go, such as 36h or 30d. Default: 7d.
  retain: ''
  # A Secret whose keys are AWS variables, such as AWS_REGION, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_ENDPOINT_URL.
  awsSecret: ''
  # For the workload identity of a cloud, such as { eks.amazonaws.com/role-arn: … }. The account is NAME-archive.
  serviceAccountAnnotations: {}
  # A Secret with the key `key`, which encrypts the archive.
  keySecret: ''
  # A Secret with the key `token`, of a user with the role root. Default: the password of `auth`.
  tokenSecret: ''
  # Default: requests of 100m of a processor and 256Mi of memory.
  resources: {}

# What a new cluster starts from. A cluster that has data ignores it.
restore:
  # A volume that every pod can mount, such as { persistentVolumeClaim: { claimName: backups } }.
  volume: {}
  # A backup, an archive or a snapshot of etcd, as a path within that volume. A backup or an archive may also be
  # s3://BUCKET/PATH, which needs no volume.
  file: ''
  # For s3://, a Secret with AWS variables, like archive.awsSecret.
  awsSecret: ''
  # A Secret with the key `key`, if the backup or the archive is encrypted.
  keySecret: ''
  # The leases of a snapshot of etcd cannot be renewed. Set it if locks may have changed hands since the snapshot.
  endLeases: false

# How long Kubernetes waits before it signals a pod to stop, so that Services no longer send new clients to it.
preStopSeconds: 2
# The longest that a stopping pod stays while the majority needs it. Usually it ends within seconds.
terminationGracePeriodSeconds: 300

service:
  type: ClusterIP
  # Where clients reach the Service. The pods listen on 7400 whatever it is.
  port: 7400
  # SingleStack, PreferDualStack or RequireDualStack.
  ipFamilyPolicy: PreferDualStack
  annotations: {}

networkPolicy:
  enabled: false
  # Who may reach the client port, as the `from` of an ingress rule. Default: the pods of this namespace.
  clients: [{ podSelector: {} }]
  # Who may read the metrics. Default: all pods.
  metrics: [{ namespaceSelector: {} }]

# For the Prometheus Operator.
podMonitor:
  enabled: false
  # The label `job` of the metrics. Our alert rules select `seaworthy`; those of etcd, a name that contains `etcd`.
  job: seaworthy
  interval: 15s
  labels: {}

# Whether the pods are on different machines and spread over the zones: preferred, required or ignored.
spread:
  hosts: preferred
  zones: preferred

# The affinity of the nodes, to which `spread.hosts` adds its term. The backup job and the archiver take its nodeAffinity.
affinity: {}

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ''

# For the nodes, the backup job and the archiver.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  seccompProfile: { type: RuntimeDefault }
