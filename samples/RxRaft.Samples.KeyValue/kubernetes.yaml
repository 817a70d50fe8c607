# Three nodes. The image is built by:
#   dotnet publish samples/RxRaft.Samples.KeyValue -c Release -t:PublishContainer -p:ContainerImageTag=0.2.0
# Two secrets have to be there before: 'keyvalue' with the key 'password', and 'keyvalue-tls' with ca.pem and, for each pod,
# its certificate and key: keyvalue-0.pem names node 1, as rxraft://kv/1, and goes with keyvalue-0.key; and so on.
# Renewed certificates in that secret need no restart.
#
# To create the cluster or change its members, give 'keyvalue' the key 'operator-password' before the pods start, and connect:
#   kubectl port-forward keyvalue-0 6379 &
#   redis-cli --user operator --askpass
# After the first start, when all three pods run: RAFT BOOTSTRAP. They are not ready before that.
# If keyvalue-2 (node 3) has lost its volume: RAFT REMOVE 3; delete its claim and the pod; when it runs again, RAFT ADD 3.
# RAFT MEMBERS shows the result.
apiVersion: v1
kind: Service
metadata:
  name: keyvalue
  labels: { app: keyvalue }
spec:
  clusterIP: None                     # headless: each pod has a name of its own
  publishNotReadyAddresses: true      # to be ready a node needs a leader, and to elect one it needs the others
  selector: { app: keyvalue }
  ports:
    - { name: redis, port: 6379 }
    - { name: raft, port: 7000 }
---
apiVersion: v1
kind: Service
metadata:
  name: keyvalue-clients              # any node that is ready: each takes reads and writes
  labels: { app: keyvalue }
spec:
  selector: { app: keyvalue }
  ports:
    - { name: redis, port: 6379 }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: keyvalue
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: keyvalue }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: keyvalue
spec:
  serviceName: keyvalue
  replicas: 3                         # for more, first add them to --cluster and --clients below; for fewer, first RAFT REMOVE
  podManagementPolicy: Parallel       # the first would wait for a quorum before there are two
  selector:
    matchLabels: { app: keyvalue }
  template:
    metadata:
      labels: { app: keyvalue }
    spec:
      terminationGracePeriodSeconds: 30     # a leader first transfers leadership
      securityContext: { fsGroup: 1654, runAsNonRoot: true, runAsUser: 1654 }
      containers:
        - name: keyvalue
          image: rxraft-keyvalue:0.2.0
          command: ["dotnet", "/app/RxRaft.Samples.KeyValue.dll"]
          args:
            - --id-from-host-name                 # keyvalue-0 is node 1, and so on
            - --data
            - /data/node
            - --cluster
            - 1=keyvalue-0.keyvalue:7000,2=keyvalue-1.keyvalue:7000,3=keyvalue-2.keyvalue:7000
            - --clients
            - 1=keyvalue-0.keyvalue:6379,2=keyvalue-1.keyvalue:6379,3=keyvalue-2.keyvalue:6379
            - --listen
            - 0.0.0.0:7000
            - --listen-clients
            - 0.0.0.0:6379
            - --tls-cert
            - /tls/$(POD_NAME).pem
            - --tls-key
            - /tls/$(POD_NAME).key
            - --tls-ca
            - /tls/ca.pem
            - --election-ms
            - 1000-2000                           # a pod with half a core can pause for longer than the default
            - --log
            - information                         # leader changes, connections, and problems that need attention
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            - name: RXRAFT_KV_PASSWORD
              valueFrom:
                secretKeyRef: { name: keyvalue, key: password }
            - name: RXRAFT_KV_OPERATOR_PASSWORD
              valueFrom:
                secretKeyRef: { name: keyvalue, key: operator-password, optional: true }
          ports:
            - { name: redis, containerPort: 6379 }
            - { name: raft, containerPort: 7000 }
          startupProbe:               # a large log takes a while to be read back
            exec: { command: ["dotnet", "/app/RxRaft.Samples.KeyValue.dll", "probe", "127.0.0.1:6379"] }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:              # it answers; a restart would not bring back a quorum
            exec: { command: ["dotnet", "/app/RxRaft.Samples.KeyValue.dll", "probe", "127.0.0.1:6379"] }
            periodSeconds: 20
            timeoutSeconds: 5
          readinessProbe:             # it is a member, reaches the leader, and has applied the log
            exec: { command: ["dotnet", "/app/RxRaft.Samples.KeyValue.dll", "probe", "127.0.0.1:6379", "--ready"] }
            periodSeconds: 10
            timeoutSeconds: 5
          resources:
            requests: { cpu: 500m, memory: 512Mi }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: tls, mountPath: /tls, readOnly: true }
      volumes:
        - name: tls
          secret: { secretName: keyvalue-tls, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests: { storage: 10Gi }
