# prometheus --config.file=monitoring/prometheus.yml
# Use one job for each cluster: the alerts select a job, and the dashboard groups by it.
global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files:
  - ../../../src/chart/alerts.yml

scrape_configs:
  - job_name: rxraft
    static_configs:
      # The ports of dotnet run, and those that docker compose publishes. Inside its network: flags-1:8080 and so on.
      - targets: ["127.0.0.1:5001", "127.0.0.1:5002", "127.0.0.1:5003"]
