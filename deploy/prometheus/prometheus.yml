# Monitors the six processes that the command cluster or the compose file starts.
global:
  scrape_interval: 5s
  evaluation_interval: 5s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: ensemble
    static_configs:
      - targets: ["127.0.0.1:12231", "127.0.0.1:12232", "127.0.0.1:12233"]
  - job_name: broker
    static_configs:
      - targets: ["127.0.0.1:19142", "127.0.0.1:19143", "127.0.0.1:19144"]
