x-skep:
  name: monitoring
  version: 1.0.0
  description: Prometheus and Alertmanager, with Skep's rules and the discovery of nodes and tasks
  tags: [metrics, alerts]
  inputs:
    WEBHOOK_URL:
      description: Where Alertmanager posts alerts. Without it, they are only shown
      type: url
      default: ""
    RETENTION_DAYS:
      description: How long Prometheus keeps samples
      type: number
      min: 1
      max: 3650
      default: 15
    METRICS_PORT:
      description: The port of the nodes' flag --listen-metrics
      type: number
      min: 1
      max: 65535
      default: 9323
    SCRAPE_PASSWORD:
      description: With which Prometheus reads the nodes' metrics
      type: word
      generate: password
    ALERTMANAGER_CONFIG:
      value: |
        route: { receiver: default, group_by: [alertname] }
        receivers:
          - name: default
            webhook_configs: [${WEBHOOK_URL:+{ url: "$WEBHOOK_URL" }}]
  notes: |
    To open Prometheus, run: swarmctl port-forward ${COMPOSE_PROJECT_NAME}_prometheus 9090
    It scrapes the services that join the network ${COMPOSE_PROJECT_NAME}_targets and have the label prometheus.port.

x-common: &common
  image: skep.internal/catalog/monitoring:1.0.0
  restart: always
  cap_drop: [ALL]
  healthcheck: &healthcheck
    interval: 5s
    start_period: 5m

services:
  prometheus:
    <<: *common
    build: image
    command:
      - prometheus
      - --config.file=/etc/prometheus/prometheus.yml
      - --storage.tsdb.path=/data
      - --storage.tsdb.retention.time=${RETENTION_DAYS}d
    configs:
      - { source: prometheus, target: /etc/prometheus/prometheus.yml }
      - { source: rules, target: /etc/prometheus/rules/skep.yml }
      - { source: targets, target: /etc/prometheus/rules/targets.yml }
    secrets: [scrape-password]
    volumes: [samples:/data]
    networks: [default, targets]
    stop_grace_period: 1m
    healthcheck:
      <<: *healthcheck
      test: [CMD, curl, -fsS, "http://127.0.0.1:9090/-/ready"]
    deploy:
      labels:
        skep.engine-api: read-only

  alertmanager:
    <<: *common
    command: [prometheus-alertmanager, --config.file=/run/secrets/alertmanager, --storage.path=/data, --cluster.listen-address=]
    secrets: [alertmanager]
    volumes: [silences:/data]
    healthcheck:
      <<: *healthcheck
      test: [CMD, curl, -fsS, "http://127.0.0.1:9093/-/ready"]

  # A node serves its metrics only on the loopback.
  relay:
    <<: *common
    command: [haproxy, -f, /etc/haproxy/relay.cfg]
    environment:
      METRICS_PORT: ${METRICS_PORT}
      SCRAPE_PASSWORD: ${SCRAPE_PASSWORD}
    configs:
      - { source: relay, target: /etc/haproxy/relay.cfg }
    network_mode: host
    stop_signal: SIGUSR1
    healthcheck:
      test:
        - CMD-SHELL
        - curl -so /dev/null http://127.0.0.1:$$METRICS_PORT/ || ! echo "start swarmd with --listen-metrics 127.0.0.1:$$METRICS_PORT"
      interval: 5s
    deploy:
      mode: global

networks:
  targets:
    internal: true
    labels: { skep.exported: "true" }

configs:
  prometheus: { file: prometheus.yml }
  rules: { file: skep.rules.yml }
  targets: { file: targets.rules.yml }
  relay: { file: relay.cfg }

secrets:
  scrape-password: { environment: SCRAPE_PASSWORD }
  alertmanager: { environment: ALERTMANAGER_CONFIG }

volumes:
  samples:
  silences:
