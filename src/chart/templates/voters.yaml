{{- /* A restore removes the voters, and keeps their volumes. To set replicas to 0 would conflict with an earlier kubectl scale. */ -}}
{{- if not .Values.restore.file }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "rxraft.fullname" . }}
  labels: {{- include "rxraft.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "rxraft.fullname" . }}
  replicas: {{ .Values.voters }}
  podManagementPolicy: Parallel       # the first pod cannot become ready alone
  updateStrategy: { type: RollingUpdate }
  minReadySeconds: {{ .Values.minReadySeconds }}
  selector:
    matchLabels: {{- include "rxraft.voterLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "rxraft.voterLabels" . | fromYaml) .Values.podLabels | toJson }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      {{- include "rxraft.podSettings" . | nindent 6 }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ . | quote }}
      {{- else }}
      automountServiceAccountToken: false
      {{- end }}
      terminationGracePeriodSeconds: {{ add .Values.stopDelaySeconds 35 }}      # the host's ShutdownTimeout is 30 s
      {{- $voters := dict "matchLabels" (include "rxraft.voterLabels" . | fromYaml) }}
      {{- $sameMachine := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $voters | toJson }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.spread "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ $sameMachine }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, podAffinityTerm: {{ $sameMachine }} }]
          {{- end }}
      topologySpreadConstraints:
        - { topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: {{ toJson $voters }} }
      containers:
        - name: voter
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          {{ include "rxraft.containerSecurity" . }}
          resources: {{ toJson .Values.resources }}
          terminationMessagePolicy: FallbackToLogsOnError
          ports:
            - { name: raft, containerPort: 7000 }
            - { name: operators, containerPort: 8000 }
            - { name: http, containerPort: {{ .Values.httpPort }} }
          envFrom: {{ toJson .Values.envFrom }}
          env:
            - { name: ASPNETCORE_HTTP_PORTS, value: "{{ .Values.httpPort }}" }
            - { name: Raft__Cluster, value: {{ include "rxraft.fullname" . | quote }} }
            - { name: Raft__IdFromHostName, value: "true" }
            - { name: Raft__Listen, value: "{{ .Values.listenAddress }}:7000" }
            - { name: Raft__OperatorListen, value: "{{ .Values.listenAddress }}:8000" }
            {{- range $pod, $host := include "rxraft.hosts" . | splitList " " }}
            - { name: Raft__Peers__{{ add1 $pod }}, value: "{{ $host }}:7000" }
            {{- end }}
            - { name: Raft__DataDirectory, value: /data }
            - { name: Raft__DataGeneration, value: "{{ int .Values.generation }}" }
            - { name: Raft__Tls__CertificatePath, value: /tls/tls.crt }
            - { name: Raft__Tls__PrivateKeyPath, value: /tls/tls.key }
            - { name: Raft__Tls__CertificateAuthorityPath, value: {{ include "rxraft.authorityPath" (dict "root" . "prefix" "/") }} }
            - { name: Raft__Clients__chart__IsOperator, value: "true" }
            {{- range $name, $permissions := .Values.clients }}
            - { name: Raft__Clients__{{ $name }}__IsOperator, value: "{{ $permissions.operator | default false }}" }
            {{- range $index, $machine := $permissions.read }}
            - { name: Raft__Clients__{{ $name }}__Read__{{ $index }}, value: {{ include "rxraft.stateMachineName" $machine }} }
            {{- end }}
            {{- range $index, $machine := $permissions.write }}
            - { name: Raft__Clients__{{ $name }}__Write__{{ $index }}, value: {{ include "rxraft.stateMachineName" $machine }} }
            {{- end }}
            {{- end }}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
          startupProbe:               # five minutes to read the log and the snapshot
            httpGet: { scheme: HTTPS, port: 8000, path: /live }
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 150
          livenessProbe:
            httpGet: { scheme: HTTPS, port: 8000, path: /live }
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { scheme: HTTPS, port: 8000, path: /ready }
            periodSeconds: 3
            timeoutSeconds: 3
          lifecycle:
            preStop:
              httpGet: { scheme: HTTPS, port: 8000, path: "/can-stop?wait={{ .Values.stopDelaySeconds }}" }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tls, mountPath: /tls, readOnly: true }
            {{- include "rxraft.authorityMount" . | nindent 12 }}
            - { name: tmp, mountPath: /tmp }
            {{- range .Values.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - { name: tls, secret: { secretName: {{ include "rxraft.fullname" . }}-nodes } }
        {{- include "rxraft.authorityVolume" . | nindent 8 }}
        - { name: tmp, emptyDir: {} }
        {{- range .Values.volumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: { name: data }
      spec: {{- include "rxraft.claimSpec" .Values.storage | nindent 8 }}
---
{{- end }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "rxraft.fullname" . }}
  labels: {{- include "rxraft.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "rxraft.voterLabels" . | nindent 6 }}
