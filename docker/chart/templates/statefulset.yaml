{{- $name := include "seaworthy.name" . -}}
{{- $selector := include "seaworthy.selector" . -}}
{{- $peers := printf "%s-peers.$(POD_NAMESPACE).svc" $name -}}
{{- $url := printf "%s://$(POD_NAME).%s:7400" (include "seaworthy.scheme" .) $peers -}}
{{- $annotations := merge (dict) .Values.podAnnotations (dict "prometheus.io/scrape" "true" "prometheus.io/port" "7480") -}}
{{- /* The options are a file made of an annotation: they then change pod by pod, and the server refuses unknown ones. */ -}}
{{- with .Values.options }}{{ $_ := set $annotations "seaworthy/options" (toJson .) }}{{ end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labels" . | nindent 4 }}
spec:
  replicas: {{ int .Values.replicas }}
  serviceName: {{ $name }}-peers
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: { {{ $selector }} }
  template:
    metadata:
      labels:
        {{- include "seaworthy.labelsWith" (list . .Values.podLabels) | nindent 8 }}
      annotations: {{ toJson $annotations }}
    spec:
      {{- include "seaworthy.pod" . | nindent 6 }}
      {{- if .Values.followReplicas }}
      serviceAccountName: {{ $name }}
      {{- else }}
      automountServiceAccountToken: false
      {{- end }}
      terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ quote . }}
      {{- end }}
      {{- with include "seaworthy.affinity" . }}
      affinity:
        {{- . | nindent 8 }}
      {{- end }}
      {{- if ne .Values.spread.zones "ignored" }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" (eq .Values.spread.zones "required") }}
          labelSelector:
            matchLabels: { {{ $selector }} }
      {{- end }}
      containers:
        - name: seaworthy
          {{- include "seaworthy.container" . | nindent 10 }}
          env:
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: POD_NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            - { name: SEAWORTHY_NODE_ID, value: $(POD_NAME) }
            - name: SEAWORTHY_CLUSTER
              value: {{ $peers }}:7500
            {{- if .Values.followReplicas }}
            - { name: SEAWORTHY_STATEFUL_SET, value: {{ $name }} }
            {{- else }}
            - name: SEAWORTHY_EXPECT
              # An empty value replaces the one that an earlier manifest set; Kubernetes refuses to have both.
              value: ''
              valueFrom: { configMapKeyRef: { name: {{ $name }}, key: replicas } }
            {{- end }}
            - name: SEAWORTHY_ADVERTISE_PEERS
              value: $(POD_NAME).{{ $peers }}:7500
            - name: SEAWORTHY_ADVERTISE_CLIENTS
              value: {{ $url }}
            - { name: SEAWORTHY_LISTEN_HEALTH, value: '[::]:7480' }
            - { name: SEAWORTHY_SECRET_FILE, value: /secret/secret }
            - { name: SEAWORTHY_SHUTDOWN_DELAY_MS, value: '5000' }
            - { name: SEAWORTHY_SHUTDOWN_WAIT_MS, value: '{{ mul 1000 (sub .Values.terminationGracePeriodSeconds (add 20 .Values.preStopSeconds)) }}' }
            # The quota follows from this.
            - name: SEAWORTHY_MEMORY_BYTES
              valueFrom: { resourceFieldRef: { resource: limits.memory, divisor: '1' } }
            {{- if .Values.options }}
            - { name: SEAWORTHY_CONFIG, value: /options/options.json }
            {{- end }}
            {{- if .Values.tls.enabled }}
            - { name: SEAWORTHY_TLS_DIR, value: /tls }
            - name: SEAWORTHY_PEER_TLS_NAME
              value: {{ $name }}.$(POD_NAMESPACE).svc
            - { name: SEAWORTHY_REQUIRE_CLIENT_CERT, value: {{ quote .Values.tls.requireClientCert }} }
            - { name: SEAWORTHY_TLS_OPTIONAL, value: {{ quote .Values.tls.optional }} }
            {{- end }}
            {{- if .Values.auth.enabled }}
            - { name: SEAWORTHY_ROOT_PASSWORD_FILE, value: /root-password/password }
            {{- end }}
            {{- with .Values.restore.file }}
            - name: SEAWORTHY_RESTORE_FROM
              value: {{ include "seaworthy.literal" (ternary . (printf "/restore/%s" .) (hasPrefix "s3://" .)) }}
            {{- end }}
            {{- if and .Values.restore.file .Values.restore.endLeases }}
            - { name: SEAWORTHY_RESTORE_END_LEASES, value: 'true' }
            {{- end }}
            {{- if .Values.restore.keySecret }}
            - { name: SEAWORTHY_RESTORE_KEY_FILE, value: /restore-key/key }
            {{- end }}
            # For `kubectl exec POD -- seaworthy`.
            - name: SEAWORTHY_ENDPOINTS
              value: {{ $url }}
            {{- if .Values.auth.enabled }}
            {{- include "seaworthy.rootLogin" . | nindent 12 }}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          {{- with .Values.restore.awsSecret }}
          envFrom: [{ secretRef: { name: {{ quote . }} } }]
          {{- end }}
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
          {{- with .Values.preStopSeconds }}
          lifecycle:
            preStop: { sleep: { seconds: {{ int . }} } }
          {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secret, mountPath: /secret, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.options }}
            - { name: options, mountPath: /options, readOnly: true }
            {{- end }}
            {{- if .Values.tls.enabled }}
            - { name: tls, mountPath: /tls, readOnly: true }
            {{- end }}
            {{- if .Values.auth.enabled }}
            - { name: root-password, mountPath: /root-password, readOnly: true }
            {{- end }}
            {{- if .Values.restore.volume }}
            - { name: restore, mountPath: /restore, readOnly: true }
            {{- end }}
            {{- if .Values.restore.keySecret }}
            - { name: restore-key, mountPath: /restore-key, readOnly: true }
            {{- end }}
      volumes:
        - name: secret
          secret: { secretName: {{ include "seaworthy.peerSecret" . }}, defaultMode: 0440 }
        - name: tmp
          emptyDir: {}
        {{- if .Values.options }}
        - name: options
          downwardAPI:
            items:
              - path: options.json
                fieldRef: { fieldPath: "metadata.annotations['seaworthy/options']" }
        {{- end }}
        {{- if .Values.tls.enabled }}
        - name: tls
          secret: { secretName: {{ include "seaworthy.tlsSecret" . }}, defaultMode: 0440 }
        {{- end }}
        {{- if .Values.auth.enabled }}
        - name: root-password
          secret: { secretName: {{ include "seaworthy.rootSecret" . }}, defaultMode: 0440 }
        {{- end }}
        {{- with .Values.restore.volume }}
        - {{ merge (dict "name" "restore") . | toJson }}
        {{- end }}
        {{- with .Values.restore.keySecret }}
        - name: restore-key
          secret: { secretName: {{ quote . }}, defaultMode: 0440 }
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ quote .Values.storage.size }} } }
