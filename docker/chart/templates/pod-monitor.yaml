{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "seaworthy.name" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labelsWith" (list . (omit .Values.podMonitor.labels "app.kubernetes.io/name" "app.kubernetes.io/instance")) | nindent 4 }}
spec:
  selector:
    matchLabels: { {{ include "seaworthy.selector" . }} }
  podMetricsEndpoints:
    - port: health
      path: /metrics
      interval: {{ quote .Values.podMonitor.interval }}
      relabelings:
        - { action: replace, targetLabel: job, replacement: {{ quote .Values.podMonitor.job }} }
{{- end }}
