{{/* The name of the cluster, and the start of the names of all objects. As a dependency, the chart must leave its parent's name free. */}}
{{- define "rxraft.fullname" -}}
{{ .Values.fullnameOverride | default (.Chart.IsRoot | ternary .Release.Name (printf "%s-%s" .Release.Name (include "rxraft.name" .))) }}
{{- end }}

{{- define "rxraft.name" -}}
{{ .Values.nameOverride | default .Chart.Name }}
{{- end }}

{{- define "rxraft.selectorLabels" -}}
app.kubernetes.io/name: {{ include "rxraft.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "rxraft.labels" -}}
{{ include "rxraft.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | quote }}
{{- end }}

{{- define "rxraft.voterLabels" -}}
{{ include "rxraft.selectorLabels" . }}
app.kubernetes.io/component: voter
{{- end }}

{{/* The labels and annotations of a job. It takes root, and the annotations that the job needs itself. */}}
{{- define "rxraft.jobMetadata" -}}
labels: {{ merge (include "rxraft.labels" .root | fromYaml) .root.Values.jobs.labels | toJson }}
annotations: {{ merge (.annotations | default dict) .root.Values.jobs.annotations | toJson }}
{{- end }}

{{/* The file with the trusted authorities. It takes root, and the start of the names of the directories. */}}
{{- define "rxraft.authorityPath" -}}
{{- with .root.Values.authorities }}
{{- if or .configMap .secret }}{{ $.prefix }}authorities/{{ .key }}{{ else }}{{ $.prefix }}tls/ca.crt{{ end }}
{{- end }}
{{- end }}

{{- define "rxraft.authorityMount" -}}
{{- if or .Values.authorities.configMap .Values.authorities.secret -}}
- { name: authorities, mountPath: /authorities, readOnly: true }
{{- end }}
{{- end }}

{{- define "rxraft.authorityVolume" -}}
{{- if .Values.authorities.configMap -}}
- { name: authorities, configMap: { name: {{ .Values.authorities.configMap | quote }} } }
{{- else if .Values.authorities.secret -}}
- { name: authorities, secret: { secretName: {{ .Values.authorities.secret | quote }} } }
{{- end }}
{{- end }}

{{- define "rxraft.stateMachineName" -}}
{{ if kindIs "map" . }}{{ .own | quote }}{{ else }}{{ . | quote }}{{ end }}
{{- end }}

{{/* The host names of the voters, with spaces between them. */}}
{{- define "rxraft.hosts" -}}
{{- $cluster := include "rxraft.fullname" . }}
{{- range $pod := until (int .Values.voters) }}
{{- if $pod }} {{ end }}{{ $cluster }}-{{ $pod }}.{{ $cluster }}.{{ $.Release.Namespace }}.svc
{{- end }}
{{- end }}

{{- define "rxraft.backupClaim" -}}
{{ .Values.backup.existingClaim | default (printf "%s-backups" (include "rxraft.fullname" .)) }}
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

{{/* A pod that runs the tool as the operator "chart". It takes root, args, and claims by the names of their directories.
A pod that is restarted when it ends also takes the labels that select it. */}}
{{- define "rxraft.toolPod" -}}
{{- $root := .root -}}
metadata:
  labels: {{ merge (dict) (.labels | default dict) (include "rxraft.selectorLabels" $root | fromYaml) $root.Values.jobs.podLabels $root.Values.podLabels | toJson }}
  annotations: {{ merge (dict) $root.Values.jobs.podAnnotations $root.Values.podAnnotations | toJson }}
spec:
  {{- include "rxraft.podSettings" $root | nindent 2 }}
  automountServiceAccountToken: false
  restartPolicy: {{ if .labels }}Always{{ else }}Never{{ end }}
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
        - { name: RXRAFT_CA, value: {{ include "rxraft.authorityPath" (dict "root" $root "prefix" "/") }} }
        - { name: DOTNET_EnableDiagnostics, value: "0" }
      volumeMounts:
        - { name: tls, mountPath: /tls, readOnly: true }
        {{- include "rxraft.authorityMount" $root | nindent 8 }}
        {{- range $name, $_ := .claims }}
        - { name: {{ $name }}, mountPath: /{{ $name }} }
        {{- end }}
  volumes:
    - { name: tls, secret: { secretName: {{ include "rxraft.fullname" $root }}-client-chart } }
    {{- include "rxraft.authorityVolume" $root | nindent 4 }}
    {{- range $name, $claim := .claims }}
    - { name: {{ $name }}, persistentVolumeClaim: { claimName: {{ $claim | quote }} } }
    {{- end }}
{{- end }}

{{- define "rxraft.restorePod" -}}
{{- $cluster := include "rxraft.fullname" . }}
{{- $node := int .Values.restore.node }}
{{- $file := printf "/backups/%s" (regexFind "(continuous/)?[^/]+$" (clean .Values.restore.file)) }}
{{- $directory := printf "/data/generation-%d" (int .Values.generation) }}
{{- $args := list "restore" $file "--data" $directory "--node" (toString $node) "--cluster" $cluster }}
{{- with .Values.restore.to }}
{{- $args = concat $args (list "--to" (kindIs "string" . | ternary . (int64 .) | toString)) }}
{{- end }}
{{- $claims := dict "backups" (include "rxraft.backupClaim" .) "data" (printf "data-%s-%d" $cluster (sub $node 1)) }}
{{- include "rxraft.toolPod" (dict "root" . "args" $args "claims" $claims) }}
{{- end }}

{{/* A job cannot be changed, so its name has the hash of its pod. */}}
{{- define "rxraft.restoreJob" -}}
{{ include "rxraft.fullname" . }}-restore-{{ include "rxraft.restorePod" . | sha256sum | trunc 6 }}
{{- end }}
