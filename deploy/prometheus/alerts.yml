# Alerts for a rollcall cluster. Each condition must hold for so long that a restart of one node after the other fires
# none. To load this file, see docs/operating.md#watch-a-cluster-with-prometheus-and-grafana.

groups:
  - name: rollcall
    rules:
      - alert: RollcallNodeDown
        expr: up{job=~"rollcall.*"} == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not respond to Prometheus."
          action: Start the node again, or replace it if its machine is lost. Its agents use the other nodes.
          runbook: docs/runbooks.md#a-node-does-not-answer

      - alert: RollcallNodeRestarts
        expr: changes(process_start_time_seconds{job=~"rollcall.*"}[1h]) > 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} restarted {{ $value }} times within an hour."
          action: Read the last error in the log of the node before each restart.
          runbook: docs/runbooks.md#a-node-does-not-answer

      # A node that has lost its data and founded a cluster of its own misses nobody.
      - alert: RollcallNodesDisconnected
        expr: rollcall_peers{state="alive"} + 1 < on (job) group_left () count by (job) (rollcall_build_info)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not hear from all running nodes."
          action: Check that the nodes reach each other at the addresses in `mesh.announce`, by default on port 9001.
          runbook: docs/runbooks.md#members-are-missing

      # Every node reports the problems of all nodes, so these two rules cover each kind, and fire once for a cluster.
      - alert: RollcallClusterError
        expr: max by (job, kind, node) (rollcall_cluster_problems{severity="error"}) > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "The cluster {{ $labels.job }} has the error {{ $labels.kind }}{{ with $labels.node }} at {{ . }}{{ end }}."
          action: Run `rollcall status` at any node. It prints the cause and the remedy.
          runbook: docs/runbooks.md#the-cluster-has-a-problem

      - alert: RollcallClusterWarning
        expr: max by (job, kind, node) (rollcall_cluster_problems{severity="warning"}) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "The cluster {{ $labels.job }} has the warning {{ $labels.kind }}{{ with $labels.node }} at {{ . }}{{ end }}."
          action: Run `rollcall status` at any node. It prints the cause and the remedy.
          runbook: docs/runbooks.md#the-cluster-has-a-problem

      - alert: RollcallAgentsSilent
        # The median of the nodes: one that was down for long notices old silences at its start. An edge node notices only
        # those of its own agents.
        expr: >-
          quantile by (job) (0.5, sum by (job, instance) (
            increase(rollcall_transitions_total{to="inactive", reason=~"silence|lease_ended"}[15m])
          ) unless on (job, instance) rollcall_build_info{mode="edge"}) > 10 + 0.2 * max by (job) (rollcall_entities{status="active"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value | humanize }} agents became silent within 15 minutes."
          action: Look for a common cause, such as a proxy that closes connections. `rollcall doctor` checks one agent.
          runbook: docs/runbooks.md#an-instance-is-not-healthy

      - alert: RollcallAgentsSuspect
        # Agents reconnect within seconds after the restart of a node. The others are suspect until the threshold.
        expr: >-
          quantile by (job) (0.5, rollcall_suspects unless on (job, instance) rollcall_build_info{mode="edge"})
          > 10 + 0.2 * max by (job) (rollcall_entities{status="active"})
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} agents have lost their connection and do not reconnect."
          action: Look for a common cause, such as a failed machine or proxy. `rollcall doctor` checks one agent.
          runbook: docs/runbooks.md#an-instance-is-not-healthy
