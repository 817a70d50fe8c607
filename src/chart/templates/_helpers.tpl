{{- define "rxraft.labels" -}}
app.kubernetes.io/name: rxraft
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "rxraft.voterLabels" -}}
{{ include "rxraft.labels" . }}
app.kubernetes.io/component: voter
{{- end }}

{{/* The host names of the voters, with spaces between them. */}}
{{- define "rxraft.hosts" -}}
{{- range $pod := until (int .Values.voters) }}
{{- if $pod }} {{ end }}{{ $.Release.Name }}-{{ $pod }}.{{ $.Release.Name }}.{{ $.Release.Namespace }}.svc
{{- end }}
{{- end }}

{{- define "rxraft.dataDirectory" -}}
/data/generation-{{ int .Values.generation }}
{{- end }}

{{- define "rxraft.backupClaim" -}}
{{ .Values.backup.existingClaim | default (printf "%s-backups" .Release.Name) }}
{{- end }}

{{- define "rxraft.claimSpec" -}}
accessModes: [ReadWriteOnce]
resources: { requests: { storage: {{ .size | quote }} } }
{{- with .className }}
storageClassName: {{ . | quote }}
{{- end }}
{{- end }}

{{- define "rxraft.podSettings" -}}
enableServiceLinks: false
securityContext: {{ toJson .Values.podSecurityContext }}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- end }}

{{- define "rxraft.containerSecurity" -}}
securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
{{- end }}

{{/* A pod that runs the tool as the operator "chart". It takes root, args, and claims by the names of their directories. */}}
{{- define "rxraft.toolPod" -}}
{{- $root := .root -}}
metadata:
  labels: {{- include "rxraft.labels" $root | nindent 4 }}
spec:
  {{- include "rxraft.podSettings" $root | nindent 2 }}
  automountServiceAccountToken: false
  restartPolicy: Never
  containers:
    - name: tool
      image: "{{ $root.Values.toolImage.repository }}:{{ $root.Values.toolImage.tag | default $root.Chart.AppVersion }}"
      args: {{ toJson .args }}
      {{ include "rxraft.containerSecurity" . }}
      resources: { requests: { cpu: 100m, memory: 128Mi }, limits: {{ toJson ($root.Values.resources.limits | default dict) }} }
      terminationMessagePolicy: FallbackToLogsOnError
      env:
        - { name: RXRAFT_URL, value: "{{ include "rxraft.hosts" $root | replace " " ":8000," }}:8000" }
        - { name: RXRAFT_CERT, value: /tls/tls.crt }
        - { name: RXRAFT_KEY, value: /tls/tls.key }
        - { name: RXRAFT_CA, value: /tls/ca.crt }
        - { name: DOTNET_EnableDiagnostics, value: "0" }
      volumeMounts:
        - { name: tls, mountPath: /tls, readOnly: true }
        {{- range $name, $_ := .claims }}
        - { name: {{ $name }}, mountPath: /{{ $name }} }
        {{- end }}
  volumes:
    - { name: tls, secret: { secretName: {{ $root.Release.Name }}-client-chart } }
    {{- range $name, $claim := .claims }}
    - { name: {{ $name }}, persistentVolumeClaim: { claimName: {{ $claim | quote }} } }
    {{- end }}
{{- end }}

{{- define "rxraft.restorePod" -}}
{{- $node := int .Values.restore.node }}
{{- $file := printf "/backups/%s" (base .Values.restore.file) }}
{{- $args := list "restore" $file "--data" (include "rxraft.dataDirectory" .) "--node" (toString $node) "--cluster" .Release.Name }}
{{- $claims := dict "backups" (include "rxraft.backupClaim" .) "data" (printf "data-%s-%d" .Release.Name (sub $node 1)) }}
{{- include "rxraft.toolPod" (dict "root" . "args" $args "claims" $claims) }}
{{- end }}

{{/* A job cannot be changed, so its name has the hash of its pod. */}}
{{- define "rxraft.restoreJob" -}}
{{ .Release.Name }}-restore-{{ include "rxraft.restorePod" . | sha256sum | trunc 6 }}
{{- end }}
