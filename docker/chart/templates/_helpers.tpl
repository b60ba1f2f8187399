{{/* The name of the StatefulSet. Kubernetes appends 11 characters to it, and to that of the CronJob, in labels of at most 63. */}}
{{- define "seaworthy.name" -}}
{{- $name := ternary .Release.Name (printf "%s-seaworthy" .Release.Name) (contains "seaworthy" .Release.Name) -}}
{{- $name = .Values.fullnameOverride | default $name -}}
{{- if not (regexMatch "^[a-z][-a-z0-9]{0,44}$" $name) -}}
{{- fail (printf "the name of the release gives %q; expected at most 45 letters, digits and hyphens, a letter first" $name) -}}
{{- end -}}
{{- $name -}}
{{- end -}}

{{/* The selector of a StatefulSet cannot change, so this stays the one label that the first manifest had. */}}
{{- define "seaworthy.selector" -}}
app.kubernetes.io/name: {{ include "seaworthy.name" . }}
{{- end -}}

{{/* Takes the root and further labels, which count before `commonLabels`. */}}
{{- define "seaworthy.labelsWith" -}}
{{- $root := first . -}}
{{- include "seaworthy.selector" $root }}
app.kubernetes.io/instance: {{ $root.Release.Name | quote }}
{{- range $key, $value := mergeOverwrite (dict) ($root.Values.commonLabels | default dict) (last .) }}
{{ toJson $key }}: {{ toJson $value }}
{{- end }}
{{- end -}}

{{- define "seaworthy.labels" -}}
{{ include "seaworthy.labelsWith" (list . dict) }}
{{- end -}}

{{- define "seaworthy.scheme" -}}
{{ ternary "https" "http" (and .Values.tls.enabled (not .Values.tls.optional)) }}
{{- end -}}

{{- define "seaworthy.host" -}}
{{ include "seaworthy.name" . }}.{{ .Release.Namespace }}.svc
{{- end -}}

{{/* `helm upgrade --reuse-values` leaves out the values that the installed chart did not have, so each needs its default here. */}}
{{- define "seaworthy.port" -}}
{{ .Values.service.port | default 7400 | int }}
{{- end -}}

{{- define "seaworthy.image" -}}
{{- $image := .Values.image -}}
{{- $image.repository -}}
{{- if or $image.tag (not $image.digest) }}:{{ $image.tag | default .Chart.AppVersion }}{{ end -}}
{{- with $image.digest }}@{{ . }}{{ end -}}
{{- end -}}

{{/* The value `affinity`, with the term of `spread.hosts` added. */}}
{{- define "seaworthy.affinity" -}}
{{- $affinity := deepCopy (.Values.affinity | default dict) -}}
{{- $hosts := .Values.spread.hosts -}}
{{- if ne $hosts "ignored" -}}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "seaworthy.selector" . | fromYaml)) -}}
{{- if eq $hosts "preferred" }}{{ $term = dict "weight" 100 "podAffinityTerm" $term }}{{ end -}}
{{- $key := printf "%sDuringSchedulingIgnoredDuringExecution" $hosts -}}
{{- $anti := $affinity.podAntiAffinity | default dict -}}
{{- $_ := set $affinity "podAntiAffinity" (set $anti $key (append (get $anti $key | default list) $term)) -}}
{{- end -}}
{{- with $affinity }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{- define "seaworthy.peerSecret" -}}
{{ .Values.peerSecret.existingSecret | default (printf "%s-peers" (include "seaworthy.name" .)) | quote }}
{{- end -}}

{{- define "seaworthy.rootSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-root" (include "seaworthy.name" .)) | quote }}
{{- end -}}

{{- define "seaworthy.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" (include "seaworthy.name" .)) | quote }}
{{- end -}}

{{/* The credentials of the `seaworthy` command. */}}
{{- define "seaworthy.rootLogin" -}}
- { name: SEAWORTHY_USER, value: root }
- name: SEAWORTHY_PASSWORD
  valueFrom: { secretKeyRef: { name: {{ include "seaworthy.rootSecret" . }}, key: password } }
{{- end -}}

{{/* What the containers of the nodes, the backup job and the archiver share. */}}
{{- define "seaworthy.container" -}}
image: {{ include "seaworthy.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy | default (eq .Values.image.repository "seaworthy-server" | ternary "Never" "IfNotPresent") }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end -}}

{{/* What their pods share. Service links are off, because the pods find each other by DNS. */}}
{{- define "seaworthy.pod" -}}
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
{{- end -}}

{{/* What the pods of the backup job and the archiver share. Both are clients of the cluster, and never call Kubernetes. */}}
{{- define "seaworthy.clientPod" -}}
{{ include "seaworthy.pod" . }}
{{- with (.Values.affinity | default dict).nodeAffinity }}
affinity: { nodeAffinity: {{ toJson . }} }
{{- end }}
automountServiceAccountToken: false
{{- end -}}

{{/* How such a client reaches the cluster and logs in. This and the next two take the root, and `backup` or `archive`. */}}
{{- define "seaworthy.clientEnv" -}}
{{- $root := first . -}}
- name: SEAWORTHY_ENDPOINTS
  value: {{ include "seaworthy.scheme" $root }}://{{ include "seaworthy.host" $root }}:{{ include "seaworthy.port" $root }}
{{- if eq (include "seaworthy.scheme" $root) "https" }}
- { name: SEAWORTHY_TLS_DIR, value: /tls }
{{- end }}
{{- if (last .).tokenSecret }}
- name: SEAWORTHY_TOKEN
  valueFrom: { secretKeyRef: { name: {{ quote (last .).tokenSecret }}, key: token } }
{{- else if $root.Values.auth.enabled }}
{{ include "seaworthy.rootLogin" $root }}
{{- end }}
{{- end -}}

{{- define "seaworthy.clientMounts" -}}
{{- if (first .).Values.tls.enabled }}
- { name: tls, mountPath: /tls, readOnly: true }
{{- end }}
{{- if (last .).keySecret }}
- { name: key, mountPath: /key, readOnly: true }
{{- end }}
{{- end -}}

{{- define "seaworthy.clientVolumes" -}}
{{- $root := first . -}}
{{- if $root.Values.tls.enabled }}
- name: tls
  secret:
    secretName: {{ include "seaworthy.tlsSecret" $root }}
    defaultMode: 0440
    {{- if not $root.Values.tls.requireClientCert }}
    items: [{ key: ca.crt, path: ca.crt }]
    {{- end }}
{{- end }}
{{- with (last .).keySecret }}
- name: key
  secret: { secretName: {{ quote . }}, defaultMode: 0440 }
{{- end }}
{{- end -}}

{{/* A user's text as an argument or the value of a variable, where Kubernetes expands $(NAME), and reads $$ as $. */}}
{{- define "seaworthy.literal" -}}
{{ replace "$" "$$" . | toJson }}
{{- end -}}

{{/* A Secret with one random value, which later upgrades read back. It outlives the release, as the volumes do. */}}
{{- define "seaworthy.generatedSecret" -}}
{{- $name := printf "%s-%s" (include "seaworthy.name" .root) .suffix -}}
{{- $stored := dig "data" .key "" (lookup "v1" "Secret" .root.Release.Namespace $name) -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .root.Release.Namespace | quote }}
  labels:
    {{- include "seaworthy.labels" .root | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
data:
  {{ .key }}: {{ $stored | default (randAlphaNum 43 | b64enc) | quote }}
{{- end -}}
