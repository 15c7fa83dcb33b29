groups:
  - name: reference
    rules:
      - alert: BrokerDown
        expr: up{job="broker"} == 0
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "The broker at {{ $labels.instance }} doesn't respond."
      - alert: DiskStalls
        expr: disk_stalled > 0
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "A disk of the server at {{ $labels.instance }} stalls. Its /health says more."
      - alert: UnderReplicatedPartitions
        expr: sum(kafka_server_replicamanager_underreplicatedpartitions) > 0
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions have replicas that aren't in sync."
      - alert: TooFewInSyncReplicas
        expr: sum(kafka_server_replicamanager_underminisrpartitioncount) > 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions refuse writes with acks=all."
      - alert: OfflinePartitions
        expr: sum(kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader."
      - alert: NoSingleController
        expr: (sum(kafka_controller_kafkacontroller_activecontrollercount) or vector(0)) != 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The cluster has {{ $value }} controllers instead of one."
      - alert: UncleanLeaderElection
        expr: increase(kafka_controller_controllerstats_uncleanleaderelections_total[10m]) > 0
        for: 0s
        labels: {severity: critical}
        annotations:
          summary: "A partition has got a leader that may lack acknowledged records."
      - alert: GroupIsStuck
        expr: kafka_consumergroup_lag > 0 and changes(kafka_consumergroup_current_offset[5m]) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.consumergroup }} makes no progress in topic {{ $labels.topic }}."
      - alert: EnsembleServerDown
        expr: up{job="ensemble"} == 0
        for: 10s
        labels: {severity: warning}
        annotations:
          summary: "The ensemble server at {{ $labels.instance }} doesn't respond."
      - alert: EnsembleHasNoLeader
        expr: absent(server_role{role=~"leader|standalone"} == 1)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The ensemble has no leader."
      - alert: FewFileDescriptors
        expr: process_open_fds / process_max_fds > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The server at {{ $labels.instance }} has nearly reached its limit of open files."
