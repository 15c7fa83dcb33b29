# A controller and a broker apart, and a node without variables.
x-brokers: ["broker:19092", "localhost:9092"]
volumes: {metadata: {}, records: {}, alone: {}}
services:
  controller:
    image: apache/kafka:4.0.0
    volumes: ["metadata:/var/lib/kafka/data"]
    environment:
      <<: &quorum
        CLUSTER_ID: bm90LWEtcmVhbC1jbHVzdA
        KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
        KAFKA_CONTROLLER_QUORUM_VOTERS: 1@controller:9093
      KAFKA_NODE_ID: 1
      KAFKA_PROCESS_ROLES: controller
      KAFKA_LISTENERS: CONTROLLER://:9093
    healthcheck:
      test: /opt/kafka/bin/kafka-metadata-quorum.sh --bootstrap-controller localhost:9093 describe --status
      retries: 100
  broker:
    image: apache/kafka:4.0.0
    depends_on: {controller: {condition: service_healthy}}
    volumes: ["records:/var/lib/kafka/data"]
    environment:
      <<: *quorum
      KAFKA_NODE_ID: 2
      KAFKA_PROCESS_ROLES: broker
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://broker:19092
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
    healthcheck: {test: "/opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server localhost:19092 >/dev/null"}
  kafka:
    image: apache/kafka:4.0.0
    ports: ["9092:9092"]
    volumes: ["alone:/tmp/kraft-combined-logs"]
    healthcheck: {test: [CMD, bash, -c, "</dev/tcp/localhost/9092"]}
