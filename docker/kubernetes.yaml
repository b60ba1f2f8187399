# A cluster of three nodes, with a volume each. First set `image` to where you have pushed the image.
# The cluster needs a secret that the nodes share, and a password for the user root, with which clients log in:
#
#   kubectl create secret generic seaworthy-peers --from-literal=secret="$(openssl rand -hex 32)"
#   kubectl create secret generic seaworthy-root --from-literal=password="$(openssl rand -hex 16)"
#   kubectl apply -f docker/kubernetes.yaml
#
# To scale, change `replicas`; to upgrade, `image`. See docs/operating/kubernetes.md.
# For TLS, backups and an archive, use the chart: docs/operating/kubernetes.md.
#
# Rendered from docker/chart by `npm run generate`.
# A drain of machines waits until the last node that was moved is back.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: seaworthy
  labels:
    app.kubernetes.io/name: seaworthy
    app.kubernetes.io/instance: "seaworthy"
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: seaworthy }
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: seaworthy
  labels:
    app.kubernetes.io/name: seaworthy
    app.kubernetes.io/instance: "seaworthy"
---
# The nodes read `replicas` from their StatefulSet, and nothing else.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: seaworthy
  labels:
    app.kubernetes.io/name: seaworthy
    app.kubernetes.io/instance: "seaworthy"
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [seaworthy], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: seaworthy
  labels:
    app.kubernetes.io/name: seaworthy
    app.kubernetes.io/instance: "seaworthy"
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: seaworthy }
# Without a namespace, this is the account in that of the binding.
subjects:
  - { kind: ServiceAccount, name: seaworthy }
---
apiVersion: v1
kind: Service
metadata:
  name: seaworthy
  labels:
    app.kubernetes.io/name: seaworthy
    app.kubernetes.io/instance: "seaworthy"
spec:
  type: ClusterIP
  ipFamilyPolicy: PreferDualStack
  selector: { app.kubernetes.io/name: seaworthy }
  ports:
    - { name: clients, port: 7400, targetPort: clients }
---
# The nodes find each other by this name, before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: seaworthy-peers
  labels:
    app.kubernetes.io/name: seaworthy
    app.kubernetes.io/instance: "seaworthy"
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: seaworthy }
  ports:
    - { name: peers, port: 7500, targetPort: peers }
    - { name: clients, port: 7400, targetPort: clients }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: seaworthy
  labels:
    app.kubernetes.io/name: seaworthy
    app.kubernetes.io/instance: "seaworthy"
spec:
  replicas: 3
  serviceName: seaworthy-peers
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: { app.kubernetes.io/name: seaworthy }
  template:
    metadata:
      labels:
        app.kubernetes.io/name: seaworthy
        app.kubernetes.io/instance: "seaworthy"
      annotations: {"prometheus.io/port":"7480","prometheus.io/scrape":"true"}
    spec:
      enableServiceLinks: false
      securityContext:
        fsGroup: 10001
        runAsGroup: 10001
        runAsNonRoot: true
        runAsUser: 10001
        seccompProfile:
          type: RuntimeDefault
      serviceAccountName: seaworthy
      terminationGracePeriodSeconds: 300
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: seaworthy
              topologyKey: kubernetes.io/hostname
            weight: 100
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app.kubernetes.io/name: seaworthy }
      containers:
        - name: seaworthy
          image: "seaworthy-server:0.7.0"
          imagePullPolicy: IfNotPresent
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: SEAWORTHY_NODE_ID, value: $(POD_NAME) }
            - name: SEAWORTHY_CLUSTER
              value: seaworthy-peers.$(POD_NAMESPACE).svc:7500
            - { name: SEAWORTHY_STATEFUL_SET, value: seaworthy }
            - name: SEAWORTHY_ADVERTISE_PEERS
              value: $(POD_NAME).seaworthy-peers.$(POD_NAMESPACE).svc:7500
            - name: SEAWORTHY_ADVERTISE_CLIENTS
              value: http://$(POD_NAME).seaworthy-peers.$(POD_NAMESPACE).svc:7400
            - { name: SEAWORTHY_LISTEN_HEALTH, value: '[::]:7480' }
            - { name: SEAWORTHY_SECRET_FILE, value: /secret/secret }
            - { name: SEAWORTHY_SHUTDOWN_DELAY_MS, value: '5000' }
            - { name: SEAWORTHY_SHUTDOWN_WAIT_MS, value: '278000' }
            # The quota follows from this.
            - name: SEAWORTHY_MEMORY_BYTES
              valueFrom: { resourceFieldRef: { resource: limits.memory, divisor: '1' } }
            - { name: SEAWORTHY_ROOT_PASSWORD_FILE, value: /root-password/password }
            # For `kubectl exec POD -- seaworthy`.
            - name: SEAWORTHY_ENDPOINTS
              value: http://$(POD_NAME).seaworthy-peers.$(POD_NAMESPACE).svc:7400
            - { name: SEAWORTHY_USER, value: root }
            - name: SEAWORTHY_PASSWORD
              valueFrom: { secretKeyRef: { name: "seaworthy-root", key: password } }
          ports:
            - { name: clients, containerPort: 7400 }
            - { name: peers, containerPort: 7500 }
            - { name: health, containerPort: 7480 }
          startupProbe:
            httpGet: { path: /livez, port: health }
            periodSeconds: 2
            failureThreshold: 300
            terminationGracePeriodSeconds: 10
          livenessProbe:
            httpGet: { path: /livez, port: health }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 6
            # A node that hangs is not given the grace period of the pod.
            terminationGracePeriodSeconds: 10
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 2
            timeoutSeconds: 2
          lifecycle:
            preStop: { sleep: { seconds: 2 } }
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 512Mi
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secret, mountPath: /secret, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            - { name: root-password, mountPath: /root-password, readOnly: true }
      volumes:
        - name: secret
          secret: { secretName: "seaworthy-peers", defaultMode: 0440 }
        - name: tmp
          emptyDir: {}
        - name: root-password
          secret: { secretName: "seaworthy-root", defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: "10Gi" } }
