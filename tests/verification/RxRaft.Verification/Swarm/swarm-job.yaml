# Runs the swarm on many computers, as an indexed Kubernetes Job. Each pod runs its own part of the seeds, selected by its index
# (JOB_COMPLETION_INDEX, from 0, set by Kubernetes for completionMode: Indexed). The pods do not communicate.
#
# The SDK builds the image without a Dockerfile, from the base image of the .NET runtime, with the program in the working
# directory. It puts the image into the local Docker or Podman, or with -p:ContainerRegistry=HOST into a registry; then write the
# registry in front of `image` below.
#
#   dotnet publish tests/verification/RxRaft.Verification -c Release -t:PublishContainer \
#     -p:ContainerRepository=rxraft-verification -p:ContainerImageTag=1
#   kubectl apply -f tests/verification/RxRaft.Verification/Swarm/swarm-job.yaml
#   kubectl logs -l job-name=rxraft-swarm --tail=-1 --prefix | grep -A2 'FAILED seed'
#
# A failure appears immediately in the log of its pod, with its seed and the command that repeats it. The pod continues with its
# other seeds, ends with exit code 1, and stays until the Job is deleted. It is not retried, because it would fail again; the other
# pods continue. A pod that was evicted or ran out of memory restarts its part. `completions` and the number after the slash
# must be the same.
apiVersion: batch/v1
kind: Job
metadata:
  name: rxraft-swarm
spec:
  completionMode: Indexed
  completions: 16
  parallelism: 16
  backoffLimitPerIndex: 1
  maxFailedIndexes: 16
  podFailurePolicy:
    rules:
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
      - action: FailIndex
        onExitCodes:
          operator: In
          values: [1, 2]
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: swarm
          image: rxraft-verification:1
          imagePullPolicy: IfNotPresent
          command: ["/bin/sh", "-c"]
          args:
            - exec dotnet RxRaft.Verification.dll swarm --seeds 1..1600000 --part "$JOB_COMPLETION_INDEX/16" --workers 2
          resources:
            requests: { cpu: "2", memory: 512Mi }
            limits: { memory: 2Gi }
