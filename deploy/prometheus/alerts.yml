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

      - alert: RollcallNodeNotReady
        expr: rollcall_ready == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} runs, but rejects requests."
          action: Run `rollcall node status` on this node. It shows the reason, such as a full disk or a wrong clock.
          runbook: docs/runbooks.md#a-node-does-not-become-ready

      - alert: RollcallNodeRestarts
        expr: changes(process_start_time_seconds{job=~"rollcall.*"}[1h]) > 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} restarted {{ $value }} times within an hour."
          action: Read the last error in the log of the node before each restart.
          runbook: docs/runbooks.md#a-node-does-not-answer

      - alert: RollcallNodesDisconnected
        expr: rollcall_peers{state="alive"} + 1 < on (job) group_left () count by (job) (rollcall_build_info)
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} does not hear from all running nodes."
          action: Check that the nodes reach each other at the addresses in `mesh.announce`, by default on port 9001.
          runbook: docs/runbooks.md#members-are-missing

      - alert: RollcallNodesDiverged
        expr: min_over_time(rollcall_peers_diverged[5m]) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} and {{ $value }} other nodes have different data."
          action: Run `rollcall node status`. It names the nodes, and the dashboard lists the entities that differ.
          runbook: docs/runbooks.md#the-nodes-have-not-converged

      - alert: RollcallMembersMissing
        expr: rollcall_cluster_members_missing > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} gets no status from {{ $value }} members, and may lack their changes."
          action: Run `rollcall node peers`. Start or reconnect these nodes, or remove them with `rollcall cluster remove`.
          runbook: docs/runbooks.md#members-are-missing

      - alert: RollcallClusterLagging
        expr: rollcall_cluster_lag_seconds > 120
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} or a node that it reaches lags by {{ $value | humanizeDuration }}."
          action: Run `rollcall node status`, and check the load of the nodes and the network between them.
          runbook: docs/runbooks.md#the-cluster-lags

      - alert: RollcallClusterMisconfigured
        expr: rollcall_cluster_warnings{kind=~"duplicate_node|settings_differ|clock_differs|node_refused|handover_waiting"} > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.kind }}, so answers of the cluster can be wrong."
          action: Run `rollcall node status`. Its warnings name the nodes and the remedy.
          runbook: docs/runbooks.md#the-cluster-has-a-warning

      - alert: RollcallNodeAlmostFull
        expr: rollcall_capacity_used_ratio > 0.9
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its capacity."
          action: Remove unused registrations, or give the nodes more memory. A node that is full rejects registrations.
          runbook: docs/runbooks.md#a-node-is-full

      - alert: RollcallNodeOverloaded
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(rollcall_event_loop_lag_seconds_bucket[5m]))) > 0.5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Requests to {{ $labels.instance }} wait {{ $value | humanizeDuration }} for the processor."
          action: Give the node a faster processor, or remove other load from its machine.
          runbook: docs/runbooks.md#a-node-is-overloaded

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
