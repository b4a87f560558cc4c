# Prometheus configuration. Each process is scraped directly, bypassing the proxy.
global:
  scrape_interval: 15s

rule_files:
  - alerts.yml

scrape_configs:
  - job_name: rivulet-signal
    authorization:
      credentials_file: /etc/prometheus/rivulet-metrics-token
    static_configs:
      - targets: ["signal-1:8787", "signal-2:8787"]
