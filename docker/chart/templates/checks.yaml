{{- /* Values that contradict each other. values.schema.json checks each one alone. */ -}}
{{- $tls := .Values.tls -}}
{{- if and $tls.enabled (eq (empty $tls.existingSecret) (empty $tls.certManager.issuerRef)) -}}
{{- fail "tls.enabled requires either tls.existingSecret or tls.certManager.issuerRef" -}}
{{- end -}}
{{- if and (not $tls.enabled) (or $tls.existingSecret $tls.certManager.issuerRef $tls.requireClientCert $tls.optional) -}}
{{- fail "the values under tls require tls.enabled" -}}
{{- end -}}
{{- if and $tls.extraNames (not $tls.certManager.issuerRef) -}}
{{- fail "tls.extraNames requires tls.certManager.issuerRef" -}}
{{- end -}}
{{- if and .Values.auth.existingSecret (not .Values.auth.enabled) -}}
{{- fail "auth.existingSecret requires auth.enabled" -}}
{{- end -}}
{{- /* The server would refuse this too, but only after Kubernetes has stopped a pod for it. */ -}}
{{- $isInsecure := eq (get .Values.options "insecure" | toString) "true" -}}
{{- if not (or .Values.auth.enabled (and $tls.requireClientCert (not $tls.optional)) $isInsecure) -}}
{{- fail "without access control, every pod can read and change all data. Set auth.enabled=true, after which clients must log in, or options.insecure=true if the network is trusted" -}}
{{- end -}}
{{- /* No client can know a password that an upgrade generates, so all of them would be locked out. */ -}}
{{- $name := include "seaworthy.name" . -}}
{{- if and .Values.auth.enabled (not .Values.auth.existingSecret) (lookup "apps/v1" "StatefulSet" .Release.Namespace $name) (not (lookup "v1" "Secret" .Release.Namespace (printf "%s-root" $name))) -}}
{{- fail "this upgrade turns access control on, and would lock out the clients. Give them a password for root, and set auth.existingSecret to a Secret with it; or set auth.enabled=false,options.insecure=true if the network is trusted" -}}
{{- end -}}
{{- $restore := .Values.restore -}}
{{- if hasPrefix "s3://" $restore.file -}}
{{- if $restore.volume -}}
{{- fail "restore.file is in an object store, so leave out restore.volume" -}}
{{- end -}}
{{- else if $restore.awsSecret -}}
{{- fail "restore.awsSecret requires a restore.file that begins with s3://" -}}
{{- else if and (or $restore.volume $restore.file $restore.keySecret) (not (and $restore.volume $restore.file)) -}}
{{- fail "a restore requires both restore.volume and restore.file, or a restore.file that begins with s3://" -}}
{{- end -}}
{{- with (.Values.archive | default dict).target -}}
{{- if not (regexMatch "^s3://[\\w.-]+(/|$)" .) -}}
{{- fail "archive.target must have the form s3://BUCKET/PREFIX. A directory would be lost together with the archiver's pod" -}}
{{- end -}}
{{- end -}}
{{- if lt (int .Values.terminationGracePeriodSeconds) (add 20 .Values.preStopSeconds) -}}
{{- fail "terminationGracePeriodSeconds must be at least 20 more than preStopSeconds" -}}
{{- end -}}
{{- if and .Values.image.digest (contains "@" .Values.image.tag) -}}
{{- fail "image.tag has a digest already; leave out image.digest" -}}
{{- end -}}
{{- range .Values.extraEnv -}}
{{- if and $.Values.auth.enabled (has .name (list "SEAWORTHY_USER" "SEAWORTHY_PASSWORD")) -}}
{{- fail (printf "extraEnv names %s, which auth.enabled sets" .name) -}}
{{- end -}}
{{- end -}}
