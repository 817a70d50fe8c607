apiVersion: v1
kind: Pod
metadata: { name: load }
spec:
  restartPolicy: Never
  securityContext: { runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
  containers:
    - name: load
      image: load:check
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
      envFrom: [{ configMapRef: { name: raft-client } }]
      volumeMounts: [{ name: raft-tls, mountPath: /raft-tls }]
  volumes: [{ name: raft-tls, secret: { secretName: raft-client-shop } }]
