# Prometheus alert rules for gyrum-hub. They expect the job name gyrum-hub. Alerts about the fleet fire once, however many hubs serve it.
groups:
  - name: gyrum-hub
    rules:
      - alert: GyrumHubDown
        expr: up{job="gyrum-hub"} == 0 or absent(up{job="gyrum-hub"})
        for: 2m
        labels: {severity: critical}
        annotations: {summary: The hub cannot be scraped}
      - alert: GyrumHubCheckFailing
        expr: gyrum_hub_check_ok == 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The hub's {{ $labels.check }} check fails"}
      - alert: GyrumHostSilent
        expr: max without (instance, problem) (gyrum_hub_host_problem{problem="silent"})
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.host }} sends no heartbeats"}
      - alert: GyrumHostProblem
        expr: max without (instance) (gyrum_hub_host_problem{problem!="silent"})
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.host }}: {{ $labels.problem }}"}
      - alert: GyrumFleetDrift
        expr: max without (instance, state) (gyrum_hub_hosts{state="drift"}) > 0
        for: 1d
        labels: {severity: info}
        annotations: {summary: The fleet has had drift for a day}
      - alert: GyrumRolloutFailed
        expr: max without (instance, state) (gyrum_hub_rollouts{state="failed"}) > 0
        labels: {severity: critical}
        annotations: {summary: A rollout has failed}
      - alert: GyrumApprovalWaiting
        expr: max without (instance, state) (gyrum_hub_rollouts{state="waiting"}) > 0
        for: 1h
        labels: {severity: info}
        annotations: {summary: A rollout needs another signature}
