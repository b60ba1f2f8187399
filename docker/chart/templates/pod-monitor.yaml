{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "seaworthy.name" . }}
  labels: {{ merge (include "seaworthy.labels" . | fromYaml) .Values.podMonitor.labels | toJson }}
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
