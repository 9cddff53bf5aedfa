# Prometheus for three machines. List all your servers here, and use this file or copy `rule_files` and the job.
# The rules and the dashboard need the job's name and the labels `cluster` and `role`.

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml

# Alertmanager sends the notifications.
# alerting: {alertmanagers: [{static_configs: [{targets: ["localhost:9093"]}]}]}

scrape_configs:
  - job_name: catalog-store
    # With [tls] and [roles]: copy tls/ca.crt here, and save the token of `catalogctl token add prometheus --can operate`.
    # scheme: https
    # tls_config: {ca_file: ca.crt}
    # authorization: {credentials_file: token}
    static_configs:
      - targets: ["10.1.0.11:50001", "10.1.0.12:50001", "10.1.0.13:50001"]
        labels: {cluster: bookshop, role: catalog}
      - targets: ["10.1.0.11:35301", "10.1.0.12:35301"]
        labels: {cluster: bookshop, role: order}
      - targets: ["10.1.0.13:35303"]
        labels: {cluster: bookshop, role: frontend}
