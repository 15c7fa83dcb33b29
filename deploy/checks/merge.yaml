# Merges the results of shards.yaml, with the same image. "kubectl logs job/merge" shows the result.
apiVersion: batch/v1
kind: Job
metadata:
  name: merge
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: merge
          image: reference
          imagePullPolicy: IfNotPresent
          args: [merge, /shards]
          # A failed run of simulate is saved in the folder counterexamples.
          workingDir: /shards
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: shards, mountPath: /shards}
      volumes:
        - name: shards
          persistentVolumeClaim: {claimName: shards}
