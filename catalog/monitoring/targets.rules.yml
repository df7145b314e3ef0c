groups:
  - name: targets
    rules:
      - alert: TargetDown
        expr: up == 0
        for: 5m
        labels: { severity: ticket }
        annotations: { summary: "Prometheus cannot scrape {{ $labels.instance }} of {{ $labels.job }}." }
