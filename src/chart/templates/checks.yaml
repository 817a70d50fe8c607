{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" .Release.Name) }}
{{- fail "The name of the release must begin with a letter, and have at most 40 letters, digits and hyphens" }}
{{- end }}
{{- if gt (int .Values.restore.node) (int .Values.voters) }}
{{- fail "restore.node must be one of the voters" }}
{{- end }}

{{- /* Without a cluster, as in `helm template`, lookup finds nothing, and these checks are left out. */}}
{{- if and (not .Values.certManager.enabled) (lookup "v1" "ConfigMap" .Release.Namespace "kube-root-ca.crt") }}
{{- range list "nodes" "client-chart" }}
{{- if not (lookup "v1" "Secret" $.Release.Namespace (printf "%s-%s" $.Release.Name .)) }}
{{- fail (printf "The secret %s-%s is missing: create it from the files of rxraft certs, or set certManager.enabled" $.Release.Name .) }}
{{- end }}
{{- end }}
{{- end }}

{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "metadata" "annotations" dict }}
{{- $generation := get $running "rxraft/generation" | int }}
{{- $restoreJob := get $running "rxraft/restore-job" }}
{{- if and $generation .Values.restore.file (not $restoreJob) (le (int .Values.generation) $generation) }}
{{- fail (printf "A restore needs a new directory: set generation to %d in your values" (add1 $generation)) }}
{{- end }}
{{- if and $generation (not .Values.restore.file) (ne (int .Values.generation) $generation) }}
{{- fail (printf "The data is that of generation %d: set that in your values. It changes only together with restore.file" $generation) }}
{{- end }}
{{- if and $restoreJob (not .Values.restore.file) }}
{{- if not (lookup "batch/v1" "Job" .Release.Namespace $restoreJob | dig "status" "succeeded" 0) }}
{{- fail (printf "The job %s has not restored the data: read its log. To give up, use helm rollback" $restoreJob) }}
{{- end }}
{{- end }}

{{- if not (or .Values.restore.file $restoreJob) }}
# A StatefulSet with parallel pods restarts its last pod even while another is down, and removes pods whose nodes still vote.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-can-roll-out
  labels: {{- include "rxraft.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  {{- $args := list "can-roll-out" "--nodes" (seq (int .Values.voters) | replace " " ",") }}
  template: {{- include "rxraft.toolPod" (dict "root" . "args" $args) | nindent 4 }}
{{- end }}
