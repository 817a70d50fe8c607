apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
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
  name: {{ .Release.Name }}-http
  labels: {{- include "rxraft.labels" $ | nindent 4 }}
spec:
  selector: {{- include "rxraft.voterLabels" . | nindent 4 }}
  ports:
    - { name: http, port: {{ .Values.httpPort }} }
---
# The variables of a client. It mounts its secret at /raft-tls.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-client
  labels: {{- include "rxraft.labels" $ | nindent 4 }}
data:
  Raft__Cluster: {{ .Release.Name | quote }}
  {{- range $pod, $host := include "rxraft.hosts" . | splitList " " }}
  Raft__Addresses__{{ $pod }}: "{{ $host }}:7000"
  {{- end }}
  Raft__Tls__CertificatePath: /raft-tls/tls.crt
  Raft__Tls__PrivateKeyPath: /raft-tls/tls.key
  Raft__Tls__CertificateAuthorityPath: /raft-tls/ca.crt
