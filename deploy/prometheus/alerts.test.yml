# promtool test rules deploy/prometheus/alerts.test.yml

rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: a restart of one node after the other fires no alert
    interval: 1m
    # Each node is down for 3 minutes, syncs for 2, and differs from the others for 3 more.
    input_series:
      - { series: 'up{job="rollcall", instance="a"}', values: "1x29 0x2 1x90" }
      - { series: 'up{job="rollcall", instance="b"}', values: "1x37 0x2 1x82" }
      - { series: 'up{job="rollcall", instance="c"}', values: "1x45 0x2 1x74" }
      - { series: 'rollcall_build_info{job="rollcall", instance="a"}', values: "1x29 stale _x2 1x90" }
      - { series: 'rollcall_build_info{job="rollcall", instance="b"}', values: "1x37 stale _x2 1x82" }
      - { series: 'rollcall_build_info{job="rollcall", instance="c"}', values: "1x45 stale _x2 1x74" }
      - {
          series: 'rollcall_peers{job="rollcall", instance="a", state="alive"}',
          values: "2x29 stale _x2 0x1 2x2 1x5 2x2 1x5 2x70",
        }
      - {
          series: 'rollcall_peers{job="rollcall", instance="b", state="alive"}',
          values: "2x29 1x5 2x1 stale _x2 0x1 2x3 1x5 2x70",
        }
      - {
          series: 'rollcall_cluster_problems{job="rollcall", instance="c", kind="member_missing", severity="error", node="a"}',
          values: "_x30 1x2 stale",
        }
      - {
          series: 'rollcall_cluster_problems{job="rollcall", instance="c", kind="node_syncing", severity="error", node="a"}',
          values: "_x33 1x4 stale",
        }
      - { series: 'process_start_time_seconds{job="rollcall", instance="a"}', values: "100x29 stale _x2 2000x90" }
      - { series: 'process_start_time_seconds{job="rollcall", instance="b"}', values: "100x37 stale _x2 2500x82" }
      - {
          series: 'rollcall_entities{job="rollcall", instance="a", status="active"}',
          values: "100x29 stale _x2 100x90",
        }
      - {
          series: 'rollcall_entities{job="rollcall", instance="b", status="active"}',
          values: "100x37 stale _x2 100x82",
        }
      - { series: 'rollcall_suspects{job="rollcall", instance="b"}', values: "0x29 50x1 0x88" }
      # Agents that end without a goodbye are normal in small numbers. Node a was down for them and counts them later.
      - {
          series: 'rollcall_transitions_total{job="rollcall", instance="a", from="active", to="inactive", reason="silence"}',
          values: "0x29 stale _x2 0x2 40x87",
        }
      - {
          series: 'rollcall_transitions_total{job="rollcall", instance="b", from="active", to="inactive", reason="silence"}',
          values: "0x29 5x7 stale _x2 0x82",
        }
      - {
          series: 'rollcall_transitions_total{job="rollcall", instance="c", from="active", to="inactive", reason="silence"}',
          values: "0x29 5x90",
        }
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[2h])
        eval_time: 2h
        exp_samples: []
      # The restarts are noticed, so the durations are what prevents the alerts.
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="pending"}[2h]))
        eval_time: 2h
        exp_samples:
          - { labels: '{alertname="RollcallAgentsSuspect"}', value: 1 }
          - { labels: '{alertname="RollcallNodeDown"}', value: 3 }
          - { labels: '{alertname="RollcallNodesDisconnected"}', value: 2 }
          - { labels: '{alertname="RollcallClusterError"}', value: 2 }

  - name: a problem fires once however many nodes report it, and ends with its series
    interval: 1m
    input_series:
      - {
          series: 'rollcall_cluster_problems{job="rollcall", instance="a", kind="member_missing", severity="error", node="c"}',
          values: "1x60",
        }
      - {
          series: 'rollcall_cluster_problems{job="rollcall", instance="b", kind="member_missing", severity="error", node="c"}',
          values: "1x60",
        }
      - {
          series: 'rollcall_cluster_problems{job="rollcall", instance="a", kind="backup_failed", severity="warning", node="b"}',
          values: "1x40 stale",
        }
      - {
          series: 'rollcall_cluster_problems{job="rollcall", instance="b", kind="backup_failed", severity="warning", node="b"}',
          values: "1x40 stale",
        }
    promql_expr_test:
      - expr: count by (alertname, kind, node, severity) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - {
              labels: '{alertname="RollcallClusterError", kind="member_missing", node="c", severity="critical"}',
              value: 1,
            }
          - {
              labels: '{alertname="RollcallClusterWarning", kind="backup_failed", node="b", severity="warning"}',
              value: 1,
            }
      - expr: count by (kind) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples:
          - { labels: '{kind="member_missing"}', value: 1 }

  - name: what a node cannot report about itself fires its alert
    interval: 1m
    input_series:
      - { series: 'up{job="rollcall", instance="down"}', values: "0x60" }
      - { series: 'up{job="rollcall", instance="bad"}', values: "1x60" }
      - { series: 'up{job="rollcall", instance="good"}', values: "1x60" }
      - { series: 'rollcall_build_info{job="rollcall", instance="bad"}', values: "1x60" }
      - { series: 'rollcall_build_info{job="rollcall", instance="good"}', values: "1x60" }
      - { series: 'rollcall_peers{job="rollcall", instance="bad", state="alive"}', values: "0x60" }
      - { series: 'rollcall_peers{job="rollcall", instance="good", state="alive"}', values: "3x60" }
      - {
          series: 'process_start_time_seconds{job="rollcall", instance="bad"}',
          values: "0x9 600x9 1200x9 1800x9 2400x9 3000x9",
        }
      - { series: 'process_start_time_seconds{job="rollcall", instance="good"}', values: "0x60" }
      - { series: 'rollcall_entities{job="rollcall", instance="good", status="active"}', values: "100x45 50x15" }
      - {
          series: 'rollcall_transitions_total{job="rollcall", instance="good", from="active", to="inactive", reason="silence"}',
          values: "0x45 50x15",
        }
      - { series: 'rollcall_suspects{job="rollcall", instance="good"}', values: "0x50 30x10" }
      # Edge nodes notice nothing of agents that are connected to other nodes.
      - { series: 'rollcall_build_info{job="rollcall", instance="edge-a", mode="edge"}', values: "1x60" }
      - { series: 'rollcall_build_info{job="rollcall", instance="edge-b", mode="edge"}', values: "1x60" }
      - {
          series: 'rollcall_transitions_total{job="rollcall", instance="edge-a", from="active", to="inactive", reason="silence"}',
          values: "0x60",
        }
      - {
          series: 'rollcall_transitions_total{job="rollcall", instance="edge-b", from="active", to="inactive", reason="silence"}',
          values: "0x60",
        }
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 55m
        exp_samples:
          - { labels: '{alertname="RollcallNodeDown", instance="down"}', value: 1 }
          - { labels: '{alertname="RollcallNodeRestarts", instance="bad"}', value: 1 }
          - { labels: '{alertname="RollcallNodesDisconnected", instance="bad"}', value: 1 }
          - { labels: '{alertname="RollcallAgentsSilent"}', value: 1 }
          - { labels: '{alertname="RollcallAgentsSuspect"}', value: 1 }
