# promtool test rules alerts_test.yml
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="gyrum-hub"}', values: 0x5 1x5}
    alert_rule_test:
      - {alertname: GyrumHubDown, eval_time: 1m}
      - alertname: GyrumHubDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: gyrum-hub}
            exp_annotations: {summary: "The hub cannot be scraped"}
      - {alertname: GyrumHubDown, eval_time: 7m}
  - interval: 1m
    input_series:
      - {series: 'up{job="gyrum-hub"}', values: _x5 1x5}
    alert_rule_test:
      - {alertname: GyrumHubDown, eval_time: 1m}
      - alertname: GyrumHubDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: critical, job: gyrum-hub}
            exp_annotations: {summary: "The hub cannot be scraped"}
      - {alertname: GyrumHubDown, eval_time: 7m}
  - interval: 1m
    input_series:
      - {series: 'gyrum_hub_check_ok{check="storage"}', values: 0x9 1x5}
    alert_rule_test:
      - {alertname: GyrumHubCheckFailing, eval_time: 4m}
      - alertname: GyrumHubCheckFailing
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, check: storage}
            exp_annotations: {summary: "The hub's storage check fails"}
      - {alertname: GyrumHubCheckFailing, eval_time: 11m}
  - interval: 1m
    input_series:
      - {series: 'gyrum_hub_host_problem{host="web-1",problem="silent",instance="a"}', values: 1x9 stale}
      - {series: 'gyrum_hub_host_problem{host="web-1",problem="silent",instance="b"}', values: 1x9 stale}
    alert_rule_test:
      - {alertname: GyrumHostSilent, eval_time: 4m}
      - alertname: GyrumHostSilent
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: critical, host: web-1}
            exp_annotations: {summary: "web-1 sends no heartbeats"}
      - {alertname: GyrumHostSilent, eval_time: 11m}
  - interval: 1m
    input_series:
      - {series: 'gyrum_hub_host_problem{host="web-1",problem="degraded",instance="a"}', values: 1x19 stale}
      - {series: 'gyrum_hub_host_problem{host="web-1",problem="degraded",instance="b"}', values: 1x19 stale}
    alert_rule_test:
      - {alertname: GyrumHostProblem, eval_time: 14m}
      - alertname: GyrumHostProblem
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, host: web-1, problem: degraded}
            exp_annotations: {summary: "web-1: degraded"}
      - {alertname: GyrumHostProblem, eval_time: 21m}
  - interval: 1m
    input_series:
      - {series: 'gyrum_hub_hosts{state="drift",instance="a"}', values: 3x1450 0x60}
      - {series: 'gyrum_hub_hosts{state="drift",instance="b"}', values: 3x1450 0x60}
    alert_rule_test:
      - {alertname: GyrumFleetDrift, eval_time: 23h}
      - alertname: GyrumFleetDrift
        eval_time: 24h
        exp_alerts:
          - exp_labels: {severity: info}
            exp_annotations: {summary: "The fleet has had drift for a day"}
      - {alertname: GyrumFleetDrift, eval_time: 25h}
  - interval: 1m
    input_series:
      - {series: 'gyrum_hub_rollouts{state="failed",instance="a"}', values: 0 0 1 0}
      - {series: 'gyrum_hub_rollouts{state="failed",instance="b"}', values: 0 0 1 0}
    alert_rule_test:
      - {alertname: GyrumRolloutFailed, eval_time: 1m}
      - alertname: GyrumRolloutFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "A rollout has failed"}
      - {alertname: GyrumRolloutFailed, eval_time: 3m}
  - interval: 1m
    input_series:
      - {series: 'gyrum_hub_rollouts{state="waiting",instance="a"}', values: 1x65 0x9}
      - {series: 'gyrum_hub_rollouts{state="waiting",instance="b"}', values: 1x65 0x9}
    alert_rule_test:
      - {alertname: GyrumApprovalWaiting, eval_time: 59m}
      - alertname: GyrumApprovalWaiting
        eval_time: 61m
        exp_alerts:
          - exp_labels: {severity: info}
            exp_annotations: {summary: "A rollout needs another signature"}
      - {alertname: GyrumApprovalWaiting, eval_time: 70m}
