# Bitnami's own variables for logins, also at the controller.
x-client: [security.protocol=SASL_PLAINTEXT, sasl.mechanism=SCRAM-SHA-256, sasl.username=ann, sasl.password=first]
x-brokers: ["kafka:9092"]
volumes: {records: {}}
services:
  kafka:
    image: bitnami/kafka:3.9
    volumes: ["records:/bitnami"]
    healthcheck: {test: "nc -z localhost 9092"}
    environment:
      - KAFKA_CFG_NODE_ID=0
      - KAFKA_CFG_PROCESS_ROLES=controller,broker
      - KAFKA_CFG_CONTROLLER_QUORUM_VOTERS=0@kafka:9093
      - KAFKA_CFG_CONTROLLER_LISTENER_NAMES=CONTROLLER
      - KAFKA_CFG_LISTENERS=SASL_PLAINTEXT://:9092,CONTROLLER://:9093
      - KAFKA_CFG_ADVERTISED_LISTENERS=SASL_PLAINTEXT://kafka:9092
      - KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SASL_PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
      - KAFKA_CFG_INTER_BROKER_LISTENER_NAME=SASL_PLAINTEXT
      - KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL=SCRAM-SHA-512
      - KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN
      - KAFKA_CLIENT_USERS=ann
      - KAFKA_CLIENT_PASSWORDS=first
      - KAFKA_INTER_BROKER_PASSWORD=second
      - KAFKA_CONTROLLER_PASSWORD=third
