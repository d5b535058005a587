# Alerting rules for Prometheus 2.42 or later. List this file under `rule_files`, and
# scrape every host's /metrics as the job `cartnet`. See docs/operator/monitoring.md.
#
# Each web server reports the whole shop, so the rules drop the label `instance`. To
# monitor several shops, give their targets a label that tells them apart.
groups:
  - name: cartnet
    rules:
      - alert: CartnetUnreachable
        expr: up{job="cartnet"} == 0 or absent(up{job="cartnet"})
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: Prometheus cannot read cartnet's metrics.

      - alert: CartnetOutage
        expr: max without (instance) (cartnet_problem{kind=~"group|checkouts|stripe"})
        for: 1m
        keep_firing_for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Customers cannot buy: {{ $labels.kind }} {{ $labels.subject }}"

      - alert: CartnetProblem
        expr: max without (instance) (cartnet_problem{kind!~"group|checkouts|stripe"})
        for: 3m
        keep_firing_for: 5m
        labels:
          severity: warning
        annotations:
          summary: "See the operator's page: {{ $labels.kind }} {{ $labels.subject }}"

      # A shop without a [backup] section reports no late backup.
      - alert: CartnetNoBackups
        expr: >-
          max without (instance) (up{job="cartnet"} == 1)
          unless max without (instance) (cartnet_backup_age_seconds)
          unless max without (instance) (cartnet_backup_lag_seconds)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: No running host has a [backup] section.

      - alert: CartnetShardNotOpening
        expr: max without (instance, state) (cartnet_shard_state{state="joining"}) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Start all replicas of the new shard {{ $labels.group }}.
