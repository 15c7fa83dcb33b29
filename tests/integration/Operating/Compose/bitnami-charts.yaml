# The pods of Bitnami's Helm charts: their user, read-only root, init container, provisioning job and probes.
x-pod: &pod {image: "bitnami/kafka:4.0", user: "1001:1001", read_only: true, cap_drop: [ALL], tmpfs: /tmp}
x-brokers: ["kafka:9092"]
volumes: {records: {}, config: {}}
services:
  prepare-config:
    <<: *pod
    volumes: ["records:/bitnami/kafka", "config:/conf"]
    environment: {KAFKA_CONF_FILE: /conf/server.properties}
    entrypoint: [/bin/bash, -ec]
    command:
      - |
        . /opt/bitnami/scripts/libkafka.sh
        printf '%s\n' listeners=PLAINTEXT://:9092,CONTROLLER://:9093 advertised.listeners=PLAINTEXT://unknown:9092 \
          controller.listener.names=CONTROLLER controller.quorum.bootstrap.servers=kafka:9093,kafka-0:9093 \
          log.dir=/bitnami/kafka/data offsets.topic.replication.factor=1 >$$KAFKA_CONF_FILE
        replace_in_file $$KAFKA_CONF_FILE unknown kafka
        id=0 stored=/bitnami/kafka/data/meta.properties
        [ ! -f $$stored ] || id=$$(sed -n s/^node.id=//p $$stored)
        kafka_server_conf_set node.id "$$id"
        echo 0@kafka:9093:bm90LWEtcmVhbC1mb2xkZQ >/conf/controllers
  kafka:
    <<: *pod
    hostname: kafka-0
    depends_on: {prepare-config: {condition: service_completed_successfully}}
    volumes: ["records:/bitnami/kafka", "config:/opt/bitnami/kafka/config"]
    environment:
      KAFKA_CFG_PROCESS_ROLES: controller,broker
      KAFKA_INITIAL_CONTROLLERS_FILE: /opt/bitnami/kafka/config/controllers
    healthcheck: {test: [CMD, pgrep, -f, kafka]}
  provisioning:
    <<: *pod
    depends_on: [kafka]
    entrypoint: [/bin/bash, -ec]
    command:
      - |
        . /opt/bitnami/scripts/libos.sh
        wait-for-port --host=kafka --state=inuse --timeout=90 9092
        retry_while "/opt/bitnami/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server kafka:9092"
  # The probe must pass without a quorum, and without the id that only the start script knows.
  zookeeper:
    <<: *pod
    image: bitnami/zookeeper:3.9
    volumes: [/bitnami/zookeeper]
    entrypoint: [bash, -c, "ZOO_SERVER_ID=2 exec /entrypoint.sh /run.sh"]
    environment:
      ZOO_PORT_NUMBER: 2181
      ZOO_DATA_LOG_DIR: ""
      ZOO_4LW_COMMANDS_WHITELIST: srvr, mntr, ruok
      ZOO_SERVERS: kafka:2888:3888::1 zookeeper:2888:3888::2
    healthcheck:
      test: >-
        ZOO_HC_TIMEOUT=3 /opt/bitnami/scripts/zookeeper/healthcheck.sh &&
        echo ruok | timeout 3 nc -w 3 localhost 2181 | grep imok
