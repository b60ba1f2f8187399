# docker/kubernetes.yaml of release 0.1.0. The current manifest must apply over it.
apiVersion: v1
kind: Service
metadata:
  name: seaworthy
  labels: { app.kubernetes.io/name: seaworthy }
spec:
  selector: { app.kubernetes.io/name: seaworthy }
  ports:
    - { name: clients, port: 7400, targetPort: clients }
---
# The nodes find each other by this name, before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: seaworthy-peers
  labels: { app.kubernetes.io/name: seaworthy }
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: seaworthy }
  ports:
    - { name: peers, port: 7500, targetPort: peers }
    - { name: clients, port: 7400, targetPort: clients }
---
# Whoever drains machines waits until the last node that was moved is back.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: seaworthy
  labels: { app.kubernetes.io/name: seaworthy }
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: seaworthy }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: seaworthy
  labels: { app.kubernetes.io/name: seaworthy }
spec:
  replicas: 3
  serviceName: seaworthy-peers
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app.kubernetes.io/name: seaworthy }
  template:
    metadata:
      labels: { app.kubernetes.io/name: seaworthy }
      annotations: { prometheus.io/scrape: 'true', prometheus.io/port: '7480' }
    spec:
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: seaworthy }
      containers:
        - name: seaworthy
          image: seaworthy-server:0.1.0
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: SEAWORTHY_NODE_ID, value: $(POD_NAME) }
            - { name: SEAWORTHY_CLUSTER, value: seaworthy-peers.$(POD_NAMESPACE).svc:7500 }
            - { name: SEAWORTHY_EXPECT, value: '3' }
            - {
                name: SEAWORTHY_ADVERTISE_PEERS,
                value: $(POD_NAME).seaworthy-peers.$(POD_NAMESPACE).svc:7500,
              }
            - {
                name: SEAWORTHY_ADVERTISE_CLIENTS,
                value: http://$(POD_NAME).seaworthy-peers.$(POD_NAMESPACE).svc:7400,
              }
            - { name: SEAWORTHY_LISTEN_HEALTH, value: 0.0.0.0:7480 }
            - { name: SEAWORTHY_SECRET_FILE, value: /secret/secret }
          ports:
            - { name: clients, containerPort: 7400 }
            - { name: peers, containerPort: 7500 }
            - { name: health, containerPort: 7480 }
          startupProbe:
            httpGet: { path: /livez, port: health }
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: { path: /livez, port: health }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: health }
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: { cpu: 500m, memory: 512Mi }
            limits: { memory: 2Gi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secret, mountPath: /secret, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: secret
          secret: { secretName: seaworthy-peers, defaultMode: 0440 }
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: 10Gi } }
