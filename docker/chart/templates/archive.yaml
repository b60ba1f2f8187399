{{- $archive := .Values.archive | default dict -}}
{{- if $archive.target }}
{{- $name := printf "%s-archive" (include "seaworthy.name" .) -}}
# The archiver has an account of its own, so that a cloud can give the bucket to it without giving it to the nodes.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labels" . | nindent 4 }}
  {{- with $archive.serviceAccountAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labels" . | nindent 4 }}
spec:
  replicas: 1
  # An archiver with wrong settings exits at its start. The old one runs on until the new one has lasted this long.
  minReadySeconds: 45
  selector:
    matchLabels: { app.kubernetes.io/name: {{ $name }} }
  template:
    metadata:
      # Not the label of the nodes: their Services would send clients here.
      labels: {{ merge (dict "app.kubernetes.io/name" $name) (.Values.commonLabels | default dict) | toJson }}
    spec:
      {{- include "seaworthy.clientPod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      containers:
        - name: archiver
          {{- include "seaworthy.container" . | nindent 10 }}
          command: [seaworthy, backup]
          args:
            - {{ include "seaworthy.literal" $archive.target }}
            - --continuous
            {{- with $archive.retain }}
            - --retain={{ . }}
            {{- end }}
            {{- if $archive.keySecret }}
            - --key-file=/key/key
            {{- end }}
          env:
            {{- include "seaworthy.clientEnv" (list . $archive) | nindent 12 }}
          {{- with $archive.awsSecret }}
          envFrom: [{ secretRef: { name: {{ quote . }} } }]
          {{- end }}
          resources: {{ $archive.resources | default (dict "requests" (dict "cpu" "100m" "memory" "256Mi")) | toJson }}
      {{- if or .Values.tls.enabled $archive.keySecret }}
          volumeMounts:
            {{- include "seaworthy.clientMounts" (list . $archive) | trim | nindent 12 }}
      volumes:
        {{- include "seaworthy.clientVolumes" (list . $archive) | trim | nindent 8 }}
      {{- end }}
{{- end }}
