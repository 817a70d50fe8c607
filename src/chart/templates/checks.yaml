{{- $cluster := include "rxraft.fullname" . }}
{{- if not (regexMatch "^[a-z][a-z0-9-]{0,39}$" $cluster) }}
{{- fail (printf "The name %s must begin with a letter, and have at most 40 letters, digits and hyphens: set fullnameOverride" $cluster) }}
{{- end }}
{{- if gt (int .Values.restore.node) (int .Values.voters) }}
{{- fail "restore.node must be one of the voters" }}
{{- end }}

{{- /* Without a cluster, as in `helm template`, lookup finds nothing, and these checks are left out. */}}
{{- if and (not .Values.certManager.enabled) (lookup "v1" "ConfigMap" .Release.Namespace "kube-root-ca.crt") }}
{{- range list "nodes" "client-chart" }}
{{- if not (lookup "v1" "Secret" $.Release.Namespace (printf "%s-%s" $cluster .)) }}
{{- fail (printf "The secret %s-%s is missing: create it from the files of rxraft certs, or set certManager.enabled" $cluster .) }}
{{- end }}
{{- end }}
{{- end }}

{{- $last := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-client" $cluster) | dig "metadata" "annotations" dict }}
{{- $generation := get $last "rxraft/generation" | int }}
{{- $restoreJob := get $last "rxraft/restore-job" }}
{{- if and $generation .Values.restore.file (not $restoreJob) (le (int .Values.generation) $generation) }}
{{- fail (printf "A restore needs a new directory: set generation to %d in your values" (add1 $generation)) }}
{{- end }}
{{- if and $restoreJob (not .Values.restore.file) (ne (int .Values.generation) $generation) }}
{{- fail (printf "The data is that of generation %d: set that in your values" $generation) }}
{{- end }}
{{- if and $restoreJob (not .Values.restore.file) }}
{{- if not (lookup "batch/v1" "Job" .Release.Namespace $restoreJob | dig "status" "succeeded" 0) }}
{{- fail (printf "The job %s has not restored the data: read its log. To give up, use helm rollback" $restoreJob) }}
{{- end }}
{{- end }}

{{- /* A tool that only renders the chart would run the hook also before the first start, and never has an upgrade. */}}
{{- if and .Release.IsUpgrade (not .Values.restore.file) (not $restoreJob) }}
# A StatefulSet with parallel pods restarts its last pod even while another is down, and removes pods whose nodes still vote.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $cluster }}-can-roll-out
  {{- $hook := dict "helm.sh/hook" "pre-upgrade" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" }}
  {{- include "rxraft.jobMetadata" (dict "root" $ "annotations" $hook) | nindent 2 }}
spec:
  backoffLimit: 0
  {{- $args := list "can-roll-out" "--node-ids" (seq (int .Values.voters) | replace " " ",") }}
  template: {{- include "rxraft.toolPod" (dict "root" . "args" $args) | nindent 4 }}
{{- end }}
