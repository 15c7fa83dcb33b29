# Three brokers, for Kubernetes 1.28 or later. The number of each pod is the id of its server.
# They need the secret "broker": see make-secrets.sh.
apiVersion: v1
kind: ConfigMap
metadata:
  name: broker
data:
  server.properties: |
    listeners=BROKERS://:9091,CLIENTS://:9092
    listener.security.protocol.map=BROKERS:SSL,CLIENTS:SASL_SSL
    inter.broker.listener.name=BROKERS
    listener.name.brokers.ssl.client.auth=required
    ssl.keystore.location=/secrets/keystore.pem
    ssl.truststore.location=/secrets/ca.pem
    sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
    java.security.auth.login.config=/secrets/broker.jaas
    authorizer.class.name=kafka.security.authorizer.AclAuthorizer
    super.users=User:CN=broker;User:admin
    log.dirs=/data/broker
    zookeeper.connect=ensemble-1.ensemble:2181,ensemble-2.ensemble:2181,ensemble-3.ensemble:2181
    zookeeper.connection.timeout.ms=120000
    zookeeper.ssl.client.enable=true
    zookeeper.ssl.keystore.location=/secrets/keystore.pem
    zookeeper.ssl.truststore.location=/secrets/ca.pem
    zookeeper.set.acl=true
    default.replication.factor=3
    min.insync.replicas=2
    admin.serverAddress=0.0.0.0
    admin.serverPort=8080
    admin.forceHttps=true
---
apiVersion: v1
kind: Service
metadata:
  name: broker
spec:
  clusterIP: None
  # The servers must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: reference-broker}
  ports:
    - {name: brokers, port: 9091}
    - {name: clients, port: 9092}
    - {name: admin, port: 8080}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: broker
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: reference-broker}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: broker
spec:
  serviceName: broker
  replicas: 3
  ordinals: {start: 1}
  # All pods start together, because a server needs the other servers. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: reference-broker}
  template:
    metadata:
      labels: {app.kubernetes.io/name: reference-broker}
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
            matchLabels: {app.kubernetes.io/name: reference-broker}
      containers:
        - name: broker
          image: reference
          imagePullPolicy: IfNotPresent
          args:
            - broker
            - --config
            - /config/server.properties
            - --override
            - broker.id=$(ID)
            - --override
            - advertised.listeners=BROKERS://$(HOST):9091,CLIENTS://$(HOST):9092
          env:
            - name: ID
              valueFrom:
                fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: "metadata.namespace"}
            - name: HOST
              value: broker-$(ID).broker.$(NAMESPACE).svc
          ports:
            - {name: brokers, containerPort: 9091}
            - {name: clients, containerPort: 9092}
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
            requests: {cpu: 250m, memory: 1Gi}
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
          configMap: {name: broker}
        - name: secrets
          # 288 is the mode 0440.
          secret: {secretName: broker, defaultMode: 288}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 100Gi}
