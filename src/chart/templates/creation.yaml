{{- /*
Only the installation creates the cluster: later, blank voters mean lost volumes. A higher generation means that a restore follows.
A tool that only renders the chart takes every sync for an installation, and gets no job, because lookup finds nothing there.
The second lookup is for a namespace that Helm has yet to create.
*/ -}}
{{- if and .Release.IsInstall (eq (int .Values.generation) 1) (not .Values.restore.file) }}
{{- if or (lookup "v1" "ConfigMap" .Release.Namespace "kube-root-ca.crt") (lookup "v1" "Namespace" "" "kube-system") }}
# No hook, because with --wait that would run after the voters are ready. A rollback repeats this job, so it has a deadline.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "rxraft.fullname" . }}-create
  {{- include "rxraft.jobMetadata" (dict "root" $) | nindent 2 }}
spec:
  backoffLimit: 8                     # it fails while the voters cannot reach each other
  {{- $args := list "bootstrap" "--before" (now | dateModify "1h" | unixEpoch) }}
  template: {{- include "rxraft.toolPod" (dict "root" . "args" $args) | nindent 4 }}
{{- end }}
{{- end }}
