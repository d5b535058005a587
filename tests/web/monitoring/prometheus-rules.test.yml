rule_files:
  - ../../../deploy/prometheus-rules.yml
tests:
  - name: A healthy shop, and a rolling restart, raise no alert
    interval: 1m
    input_series:
      - { series: 'up{job="cartnet",instance="a"}', values: 1x9 0 0 1x20 }
      - { series: 'up{job="cartnet",instance="b"}', values: 1x31 }
      - { series: 'cartnet_backup_lag_seconds{job="cartnet",instance="b"}', values: 3x31 }
      - series: cartnet_problem{job="cartnet",instance="b",kind="replica",subject="it0"}
        values: _x10 1 1 stale
      - series: cartnet_problem{job="cartnet",instance="b",kind="group",subject="it"}
        values: _x10 1 stale
      - series: cartnet_shard_state{job="cartnet",instance="b",group="s1",state="joining"}
        values: 0x31
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[30m])
        eval_time: 30m
        exp_samples: []

  - name: Two web servers raise one alert, which outlasts a gap
    interval: 1m
    input_series:
      - series: cartnet_problem{job="cartnet",instance="a",kind="disk",subject="a:/db"}
        values: 1x5 stale _ 1 1 stale
      - series: cartnet_problem{job="cartnet",instance="b",kind="disk",subject="a:/db"}
        values: 1x5 stale
    alert_rule_test:
      - eval_time: 7m
        alertname: CartnetProblem
        exp_alerts:
          - exp_labels: { job: cartnet, kind: disk, subject: "a:/db", severity: warning }
            exp_annotations: { summary: "See the operator's page: disk a:/db" }
      - { eval_time: 7m, alertname: CartnetOutage, exp_alerts: [] }
      - { eval_time: 16m, alertname: CartnetProblem, exp_alerts: [] }

  - name: A group without a leader is an outage
    interval: 1m
    input_series:
      - series: cartnet_problem{job="cartnet",instance="a",kind="group",subject="it"}
        values: 1x5
    alert_rule_test:
      - eval_time: 1m
        alertname: CartnetOutage
        exp_alerts:
          - exp_labels: { job: cartnet, kind: group, subject: it, severity: critical }
            exp_annotations: { summary: "Customers cannot buy: group it" }
      - { eval_time: 5m, alertname: CartnetProblem, exp_alerts: [] }

  - name: Failing checkouts are an outage
    interval: 1m
    input_series:
      - series: cartnet_problem{job="cartnet",instance="a",kind="checkouts",subject=""}
        values: 1x5
    alert_rule_test:
      - eval_time: 1m
        alertname: CartnetOutage
        exp_alerts:
          - exp_labels: { job: cartnet, kind: checkouts, severity: critical }
            exp_annotations: { summary: "Customers cannot buy: checkouts " }
      - { eval_time: 5m, alertname: CartnetProblem, exp_alerts: [] }

  - name: A dead server is not mistaken for one without backups
    interval: 1m
    input_series:
      - { series: 'up{job="cartnet",instance="a"}', values: 0x20 }
    alert_rule_test:
      - eval_time: 3m
        alertname: CartnetUnreachable
        exp_alerts:
          - exp_labels: { job: cartnet, instance: a, severity: critical }
            exp_annotations: { summary: Prometheus cannot read cartnet's metrics. }
      - { eval_time: 20m, alertname: CartnetNoBackups, exp_alerts: [] }

  - name: No backups, and a shard that never opens
    interval: 1m
    input_series:
      - { series: 'up{job="cartnet",instance="a"}', values: 1x20 }
      - series: cartnet_shard_state{job="cartnet",instance="a",group="s2",state="joining"}
        values: 1x20
    alert_rule_test:
      - eval_time: 15m
        alertname: CartnetNoBackups
        exp_alerts:
          - exp_labels: { job: cartnet, severity: warning }
            exp_annotations: { summary: "No running host has a [backup] section." }
      - eval_time: 15m
        alertname: CartnetShardNotOpening
        exp_alerts:
          - exp_labels: { job: cartnet, group: s2, severity: warning }
            exp_annotations: { summary: Start all replicas of the new shard s2. }
