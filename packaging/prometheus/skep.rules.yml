# Alerting rules for one Skep cluster. Add this file to rule_files, and scrape --listen-metrics of every manager and broker.
groups:
  - name: skep-cluster
    rules:
      - alert: SkepNoLeader
        expr: absent(skep_raft_is_leader == 1)
        for: 1m
        labels: { severity: page }
        annotations: { summary: "No manager leads, or the leader is not scraped." }
      - alert: SkepNodesDown
        expr: max(skep_store_nodes{state=~"(?i)down"}) > 0
        for: 5m
        labels: { severity: ticket }
        annotations: { summary: "{{ $value }} nodes are down." }
      - alert: SkepDiskAlmostFull
        expr: skep_usage_node_disk_available_bytes < 2e9
        for: 5m
        labels: { severity: ticket }
        annotations: { summary: "Node {{ $labels.node }} has less than 2 GB free." }
      - alert: SkepBackupProblem
        expr: skep_backup_problem == 1
        for: 5m
        labels: { severity: ticket }
        annotations: { summary: "The backup of {{ $labels.volume }} has failed or is overdue." }
      - alert: SkepAlertsUndelivered
        expr: skep_alerts_failing_receivers > 0
        for: 10m
        labels: { severity: ticket }
        annotations: { summary: "A receiver does not accept alerts; see swarmctl alert ls." }
      - alert: SkepCertificateProblem
        expr: skep_site_certificate_problem == 1
        for: 1h
        labels: { severity: ticket }
        annotations: { summary: "The certificate of {{ $labels.host }} has a problem." }
      - alert: SkepCertificateExpiring
        expr: skep_site_certificate_expiry_timestamp_seconds - time() < 86400
        labels: { severity: page }
        annotations: { summary: "The certificate of {{ $labels.host }} expires within a day." }

  - name: skep-services
    rules:
      - alert: SkepServiceDown
        expr: skep_service_running_tasks == 0 and on (service) skep_service_state{state=~"failing|unstable|paused|waiting"}
        for: 2m
        labels: { severity: page }
        annotations: { summary: "Service {{ $labels.service }} has no running task." }
      - alert: SkepServiceUnstable
        expr: skep_service_state{state="unstable"}
        labels: { severity: ticket }
        annotations: { summary: "Service {{ $labels.service }} crashes repeatedly." }
      - alert: SkepServiceDegraded
        expr: skep_service_state{state=~"failing|paused|waiting"}
        for: 10m
        labels: { severity: ticket }
        annotations: { summary: "Service {{ $labels.service }} is {{ $labels.state }}." }
      - alert: SkepServiceFailures
        expr: sum by (service) (increase(skep_service_failures_total[6h])) > 5
        labels: { severity: ticket }
        annotations: { summary: "More than 5 tasks of {{ $labels.service }} have failed in 6 hours." }
      - alert: SkepDeploymentFailed
        expr: skep_stack_deployment_state{state=~"stuck|failed"}
        for: 5m
        labels: { severity: ticket }
        annotations: { summary: "The deployment of {{ $labels.stack }} is {{ $labels.state }}." }

  - name: skep-streams
    rules:
      - alert: SkepPartitionsOffline
        expr: max(skep_streams_offline_partitions) > 0
        for: 1m
        labels: { severity: page }
        annotations: { summary: "{{ $value }} partitions have no leader." }
      - alert: SkepPartitionsUnderMinIsr
        expr: max(skep_streams_under_min_isr_partitions) > 0
        for: 1m
        labels: { severity: page }
        annotations: { summary: "{{ $value }} partitions cannot commit records." }
      - alert: SkepBrokerDisconnected
        expr: skep_streams_managers_connected == 0
        for: 1m
        labels: { severity: page }
        annotations: { summary: "Broker {{ $labels.instance }} cannot reach the managers." }
      - alert: SkepBrokerFault
        expr: skep_streams_active_faults > 0
        for: 1m
        labels: { severity: page }
        annotations: { summary: "Broker {{ $labels.instance }} has a fault; see swarmctl cluster status." }
      - alert: SkepPartitionsUnderReplicated
        expr: max(skep_streams_under_replicated_partitions) > 0
        for: 10m
        labels: { severity: ticket }
        annotations: { summary: "{{ $value }} partitions have a replica that is not in sync." }
      - alert: SkepBrokerDiskAlmostFull
        expr: skep_streams_disk_free_bytes / skep_streams_disk_size_bytes < 0.15
        for: 5m
        labels: { severity: ticket }
        annotations: { summary: "Broker {{ $labels.instance }} has less than 15% of its disk free." }
  - name: skep-routes
    rules:
      - alert: SkepRouteFailing
        expr: sum by (service) (rate(skep_router_errors_total[5m])) / sum by (service) (rate(skep_router_requests_total[5m])) > 0.1
        for: 2m
        labels: { severity: page }
        annotations: { summary: "More than 10% of the requests to {{ $labels.service }} fail; see swarmctl service why." }
