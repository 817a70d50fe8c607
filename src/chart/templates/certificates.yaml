{{- if .Values.certManager.enabled }}
{{- $cluster := include "rxraft.fullname" . }}
{{- $issuer := .Values.certManager.issuerRef | default (dict "kind" "Issuer" "name" (printf "%s-authority" $cluster)) }}
{{- if not .Values.certManager.issuerRef }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $cluster }}-self-signed
  labels: {{- include "rxraft.labels" $ | nindent 4 }}
spec: { selfSigned: {} }
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $cluster }}-authority
  labels: {{- include "rxraft.labels" $ | nindent 4 }}
spec:
  secretName: {{ $cluster }}-authority
  issuerRef: { kind: Issuer, name: {{ $cluster }}-self-signed }
  isCA: true
  commonName: RxRaft authority of {{ $cluster }}
  duration: 87600h
  privateKey: { algorithm: ECDSA, rotationPolicy: Never }       # with a new key, old and new certificates would reject each other
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $cluster }}-authority
  labels: {{- include "rxraft.labels" $ | nindent 4 }}
spec: { ca: { secretName: {{ $cluster }}-authority } }
---
{{- end }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $cluster }}-nodes
  labels: {{- include "rxraft.labels" $ | nindent 4 }}
spec:
  secretName: {{ $cluster }}-nodes
  issuerRef: {{ toJson $issuer }}
  commonName: all nodes
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
  uris:                               # also those of later voters
    {{- range until 7 }}
    - rxraft://{{ $cluster }}/{{ add1 . }}
    {{- end }}
{{- range $name := append (keys .Values.clients | sortAlpha) "chart" }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $cluster }}-client-{{ $name }}
  labels: {{- include "rxraft.labels" $ | nindent 4 }}
spec:
  secretName: {{ $cluster }}-client-{{ $name }}
  issuerRef: {{ toJson $issuer }}
  commonName: {{ $name | quote }}
  usages: [digital signature, client auth]
  privateKey: { algorithm: ECDSA, rotationPolicy: Always }
  uris: ["rxraft://{{ $cluster }}/client/{{ $name }}"]
{{- end }}
{{- end }}
