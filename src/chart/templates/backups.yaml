{{- if and .Values.backup.enabled (not .Values.backup.existingClaim) }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ include "rxraft.backupClaim" . }}
  labels: {{- include "rxraft.labels" $ | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
spec: {{- include "rxraft.claimSpec" .Values.backup | nindent 2 }}
---
{{- end }}
{{- if .Values.restore.file }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "rxraft.restoreJob" . }}
  {{- include "rxraft.jobMetadata" (dict "root" $) | nindent 2 }}
spec:
  backoffLimit: 7                     # the tool refuses until the old voters have stopped
  podFailurePolicy:
    rules:
      - { action: FailJob, onExitCodes: { operator: In, values: [2, 5] } }      # no such file, or a damaged one
  template: {{- include "rxraft.restorePod" . | nindent 4 }}
{{- else if and .Values.backup.enabled .Values.backup.follow }}
{{- $args := list "backup" "/backups/continuous" "--follow" "--keep-days" (toString (int .Values.backup.keepDays)) }}
{{- $labels := merge (dict "app.kubernetes.io/component" "backup") (include "rxraft.selectorLabels" . | fromYaml) }}
{{- $claims := dict "backups" (include "rxraft.backupClaim" .) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "rxraft.fullname" . }}-backup
  {{- include "rxraft.jobMetadata" (dict "root" $) | nindent 2 }}
spec:
  strategy: { type: Recreate }        # one process writes to the directory
  selector: { matchLabels: {{ toJson $labels }} }
  template: {{- include "rxraft.toolPod" (dict "root" . "args" $args "claims" $claims "labels" $labels) | nindent 4 }}
{{- else if .Values.backup.enabled }}
{{- $args := list "backup" "/backups" "--keep" (toString (int .Values.backup.keep)) }}
{{- $pod := include "rxraft.toolPod" (dict "root" . "args" $args "claims" (dict "backups" (include "rxraft.backupClaim" .))) }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "rxraft.fullname" . }}-backup
  {{- include "rxraft.jobMetadata" (dict "root" $) | nindent 2 }}
spec:
  schedule: {{ .Values.backup.schedule | quote }}
  timeZone: {{ .Values.backup.timeZone | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata: {{- include "rxraft.jobMetadata" (dict "root" $) | nindent 6 }}
    spec:
      activeDeadlineSeconds: 3600     # a pod that cannot start must not hold up all later backups
      template: {{- $pod | nindent 8 }}
---
# Shows now that backups work. It also binds their claim, for which `helm --wait` would otherwise wait until the night.
# It deletes no backup, so that upgrades do not shorten the series.
{{- $args := list "backup" "/backups" "--keep" "1000000" }}
{{- $first := include "rxraft.toolPod" (dict "root" . "args" $args "claims" (dict "backups" (include "rxraft.backupClaim" .))) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "rxraft.fullname" . }}-first-backup-{{ $first | sha256sum | trunc 6 }}
  {{- include "rxraft.jobMetadata" (dict "root" $) | nindent 2 }}
spec:
  backoffLimit: 8                     # it fails until there is a leader
  template: {{- $first | nindent 4 }}
{{- end }}
