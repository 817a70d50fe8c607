{{- if .Values.monitoring.enabled }}
{{- $labels := merge (include "rxraft.labels" . | fromYaml) .Values.monitoring.labels }}
{{- $job := printf "%s/%s" .Release.Namespace (include "rxraft.fullname" .) }}
# The Prometheus Operator calls the job of a PodMonitor "namespace/name".
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "rxraft.fullname" . }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels: {{- include "rxraft.voterLabels" . | nindent 6 }}
  podMetricsEndpoints:
    - { port: http, interval: 15s }
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "rxraft.fullname" . }}
  labels: {{ toJson $labels }}
spec: {{- .Files.Get "alerts.yml" | replace "job=\"rxraft\"" (printf "job=%q" $job) | fromYaml | toYaml | nindent 2 }}
{{- end }}
