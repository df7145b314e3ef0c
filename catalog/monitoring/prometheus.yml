global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files: [/etc/prometheus/rules/*.yml]

alerting:
  alertmanagers:
    - static_configs:
        - targets: ["alertmanager:9093"]

scrape_configs:
  - job_name: skep
    basic_auth: { username: prometheus, password_file: /run/secrets/scrape-password }
    dockerswarm_sd_configs:
      - { host: "unix:///var/run/docker.sock", role: nodes, port: 9324, refresh_interval: 15s }
    relabel_configs:
      # A drained node runs no relay.
      - { source_labels: [__meta_dockerswarm_node_availability], regex: drain, action: drop }
      - { source_labels: [__meta_dockerswarm_node_hostname], target_label: instance }

  - job_name: tasks
    dockerswarm_sd_configs:
      - { host: "unix:///var/run/docker.sock", role: tasks, refresh_interval: 15s }
    relabel_configs:
      - source_labels: [__meta_dockerswarm_task_desired_state, __meta_dockerswarm_task_state]
        regex: running;running
        action: keep
      - source_labels: [__meta_dockerswarm_network_name, __meta_dockerswarm_network_label_skep_exported]
        regex: .*_targets;true
        action: keep
      - { source_labels: [__meta_dockerswarm_service_label_prometheus_port], regex: '\d+', action: keep }
      - source_labels: [__address__, __meta_dockerswarm_service_label_prometheus_port]
        regex: '(.+):\d+;(\d+)'
        replacement: $1:$2
        target_label: __address__
      - { source_labels: [__meta_dockerswarm_service_label_prometheus_path], regex: (/.*), target_label: __metrics_path__ }
      - { source_labels: [__meta_dockerswarm_service_name], target_label: job }
      - { source_labels: [__meta_dockerswarm_task_slot], target_label: slot }
