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
          {{- include "seaworthy.clientPod" . | nindent 10 }}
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
                {{- include "seaworthy.clientEnv" (list . $backup) | nindent 16 }}
              resources: {{ toJson $backup.resources }}
              volumeMounts:
                - { name: backups, mountPath: /backups }
                {{- include "seaworthy.clientMounts" (list . $backup) | trim | nindent 16 }}
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: {{ $backup.existingClaim | default $name | quote }} }
            {{- include "seaworthy.clientVolumes" (list . $backup) | trim | nindent 12 }}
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
