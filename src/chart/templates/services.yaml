apiVersion: v1
kind: Service
metadata:
  name: {{ include "rxraft.fullname" . }}
  labels: {{- include "rxraft.labels" $ | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true      # the voters must find each other before they are ready
  selector: {{- include "rxraft.voterLabels" . | nindent 4 }}
  ports:
    - { name: raft, port: 7000 }
    - { name: operators, port: 8000 }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "rxraft.fullname" . }}-http
  labels: {{- include "rxraft.labels" $ | nindent 4 }}
spec:
  selector: {{- include "rxraft.voterLabels" . | nindent 4 }}
  ports:
    - { name: http, port: {{ .Values.httpPort }} }
---
# The variables of a client. It mounts its secret at /raft-tls, and a bundle of authorities at /raft-authorities.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "rxraft.fullname" . }}-client
  labels: {{- include "rxraft.labels" $ | nindent 4 }}
  annotations:                        # for the checks of the next upgrade
    rxraft/generation: "{{ int .Values.generation }}"
    {{- if .Values.restore.file }}
    rxraft/restore-job: {{ include "rxraft.restoreJob" . }}
    {{- end }}
data:
  Raft__Cluster: {{ include "rxraft.fullname" . | quote }}
  {{- range $pod, $host := include "rxraft.hosts" . | splitList " " }}
  Raft__Addresses__{{ $pod }}: "{{ $host }}:7000"
  {{- end }}
  Raft__Tls__CertificatePath: /raft-tls/tls.crt
  Raft__Tls__PrivateKeyPath: /raft-tls/tls.key
  Raft__Tls__CertificateAuthorityPath: {{ include "rxraft.authorityPath" (dict "root" . "prefix" "/raft-") }}
