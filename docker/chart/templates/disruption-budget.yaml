# A drain of machines waits until the last node that was moved is back.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "seaworthy.name" . }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { {{ include "seaworthy.selector" . }} }
