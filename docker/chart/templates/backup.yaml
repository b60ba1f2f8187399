{{- if .Values.backup.enabled }}
{{- $name := printf "%s-backup" (include "seaworthy.name" .) -}}
{{- $backup := .Values.backup -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labels" . | nindent 4 }}
spec:
  schedule: {{ toJson $backup.schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: {{ int $backup.deadlineSeconds }}
      template:
        metadata:
          # Not the label of the nodes: their Services would send clients here.
          labels: {{ merge (dict "app.kubernetes.io/name" $name) (.Values.commonLabels | default dict) | toJson }}
        spec:
          {{- include "seaworthy.pod" . | nindent 10 }}
          {{- with (.Values.affinity | default dict).nodeAffinity }}
          affinity: { nodeAffinity: {{ toJson . }} }
          {{- end }}
          automountServiceAccountToken: false
          restartPolicy: Never
          containers:
            - name: backup
              {{- include "seaworthy.container" . | nindent 14 }}
              command: [seaworthy, backup, /backups]
              args:
                - --keep={{ int $backup.keep }}
                {{- if $backup.keySecret }}
                - --key-file=/key/key
                {{- end }}
              env:
                - name: SEAWORTHY_ENDPOINTS
                  value: {{ include "seaworthy.scheme" . }}://{{ include "seaworthy.host" . }}:{{ include "seaworthy.port" . }}
                {{- if eq (include "seaworthy.scheme" .) "https" }}
                - { name: SEAWORTHY_TLS_DIR, value: /tls }
                {{- end }}
                {{- if $backup.tokenSecret }}
                - name: SEAWORTHY_TOKEN
                  valueFrom: { secretKeyRef: { name: {{ quote $backup.tokenSecret }}, key: token } }
                {{- else if .Values.auth.enabled }}
                {{- include "seaworthy.rootLogin" . | nindent 16 }}
                {{- end }}
              resources: {{ toJson $backup.resources }}
              volumeMounts:
                - { name: backups, mountPath: /backups }
                {{- if .Values.tls.enabled }}
                - { name: tls, mountPath: /tls, readOnly: true }
                {{- end }}
                {{- if $backup.keySecret }}
                - { name: key, mountPath: /key, readOnly: true }
                {{- end }}
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: {{ $backup.existingClaim | default $name | quote }} }
            {{- if .Values.tls.enabled }}
            - name: tls
              secret:
                secretName: {{ include "seaworthy.tlsSecret" . }}
                defaultMode: 0440
                {{- if not .Values.tls.requireClientCert }}
                items: [{ key: ca.crt, path: ca.crt }]
                {{- end }}
            {{- end }}
            {{- with $backup.keySecret }}
            - name: key
              secret: { secretName: {{ quote . }}, defaultMode: 0440 }
            {{- end }}
{{- if not $backup.existingClaim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labelsWith" (list . (dict "app.kubernetes.io/component" "backup")) | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
spec:
  accessModes: [{{ $backup.storage.accessMode }}]
  {{- with $backup.storage.className }}
  storageClassName: {{ quote . }}
  {{- end }}
  resources: { requests: { storage: {{ quote $backup.storage.size }} } }
{{- end }}
{{- end }}
