# Three ensemble servers, for Kubernetes 1.28 or later. The number of each pod is the id of its server.
# They need the secret "ensemble": see make-secrets.sh.
apiVersion: v1
kind: ConfigMap
metadata:
  name: ensemble
data:
  zoo.cfg: |
    tickTime=500
    initLimit=40
    syncLimit=5
    maxSessionTimeout=40000
    dataDir=/data/ensemble
    secureClientPort=2181
    secureClientPortAddress=0.0.0.0
    ssl.keyStore.location=/secrets/keystore.pem
    ssl.trustStore.location=/secrets/ca.pem
    sslQuorum=true
    ssl.quorum.keyStore.location=/secrets/keystore.pem
    ssl.quorum.trustStore.location=/secrets/ca.pem
    quorumListenOnAllIPs=true
    server.1=ensemble-1.ensemble:2888
    server.2=ensemble-2.ensemble:2888
    server.3=ensemble-3.ensemble:2888
    4lw.commands.whitelist=srvr,mntr,ruok
    admin.serverAddress=0.0.0.0
    admin.serverPort=8080
    admin.forceHttps=true
---
apiVersion: v1
kind: Service
metadata:
  name: ensemble
spec:
  clusterIP: None
  # The servers must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: reference-ensemble}
  ports:
    - {name: clients, port: 2181}
    - {name: peers, port: 2888}
    - {name: admin, port: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ensemble
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: reference-ensemble}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ensemble
spec:
  serviceName: ensemble
  replicas: 3
  ordinals: {start: 1}
  # All pods start together, because a server needs the other servers. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: reference-ensemble}
  template:
    metadata:
      labels: {app.kubernetes.io/name: reference-ensemble}
      annotations: {prometheus.io/scrape: "true", prometheus.io/port: "8080", prometheus.io/scheme: https}
    spec:
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: reference-ensemble}
      containers:
        - name: ensemble
          image: reference
          imagePullPolicy: IfNotPresent
          args:
            - ensemble
            - --config
            - /config/zoo.cfg
            - --id
            - $(ID)
          env:
            - name: ID
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
          ports:
            - {name: clients, containerPort: 2181}
            - {name: peers, containerPort: 2888}
            - {name: admin, containerPort: 8080}
          startupProbe:
            httpGet: {path: /live, port: admin, scheme: HTTPS}
            periodSeconds: 1
            failureThreshold: 600
          livenessProbe:
            httpGet: {path: /live, port: admin, scheme: HTTPS}
            timeoutSeconds: 6
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /ready, port: admin, scheme: HTTPS}
            periodSeconds: 2
          resources:
            requests: {cpu: 250m, memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: config, mountPath: /config, readOnly: true}
            - {name: secrets, mountPath: /secrets, readOnly: true}
            - {name: data, mountPath: /data}
      volumes:
        - name: config
          configMap: {name: ensemble}
        - name: secrets
          # 288 is the mode 0440.
          secret: {secretName: ensemble, defaultMode: 288}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
