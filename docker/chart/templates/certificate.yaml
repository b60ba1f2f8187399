{{- with .Values.tls.certManager.issuerRef }}
{{- $name := include "seaworthy.name" $ -}}
{{- $host := include "seaworthy.host" $ -}}
{{- $names := list $host $name (printf "%s.%s" $name $.Release.Namespace) (printf "*.%s-peers.%s.svc" $name $.Release.Namespace) -}}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labels" $ | nindent 4 }}
spec:
  secretName: {{ include "seaworthy.tlsSecret" $ }}
  issuerRef: {{ toJson . }}
  dnsNames: {{ concat $names $.Values.tls.extraNames | toJson }}
  # The nodes are clients of each other.
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
{{- end }}
