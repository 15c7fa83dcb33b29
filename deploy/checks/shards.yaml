# One check in eight shards, for Kubernetes 1.29 or later. When the job has ended, apply merge.yaml.
#
# The image of deploy/Containerfile has the command walk. For simulate, coyote or mutate, use an image with the .NET SDK
# and a build of the repository. For another number of shards, change completions, parallelism and --shard together.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: shards
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 1Gi}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: shards
spec:
  completionMode: Indexed
  completions: 8
  parallelism: 8
  backoffLimitPerIndex: 2
  podFailurePolicy:
    rules:
      # The shard has found a bug, and would find it again. The others go on, because merge needs all.
      - action: FailIndex
        onExitCodes: {operator: In, values: [1]}
      # The arguments are wrong.
      - action: FailJob
        onExitCodes: {operator: In, values: [2]}
      - action: Ignore
        onPodConditions: [{type: DisruptionTarget, status: "True"}]
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: shard
          image: reference
          imagePullPolicy: IfNotPresent
          args:
            - walk
            - zab
            - --seed=1
            - --runs=1000000
            - --shard=$(JOB_COMPLETION_INDEX)/8
            - --json=/shards/$(JOB_COMPLETION_INDEX).json
          resources:
            requests: {cpu: "1", memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: shards, mountPath: /shards}
      volumes:
        - name: shards
          persistentVolumeClaim: {claimName: shards}
