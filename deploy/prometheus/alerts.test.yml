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
      - { series: 'rollcall_ready{job="rollcall", instance="a"}', values: "1x29 stale _x2 0x1 1x88" }
      - { series: 'rollcall_ready{job="rollcall", instance="b"}', values: "1x37 stale _x2 0x1 1x80" }
      - { series: 'rollcall_ready{job="rollcall", instance="c"}', values: "1x45 stale _x2 0x1 1x72" }
      - {
          series: 'rollcall_peers{job="rollcall", instance="a", state="alive"}',
          values: "2x29 stale _x2 0x1 2x2 1x5 2x2 1x5 2x70",
        }
      - {
          series: 'rollcall_peers{job="rollcall", instance="b", state="alive"}',
          values: "2x29 1x5 2x1 stale _x2 0x1 2x3 1x5 2x70",
        }
      - {
          series: 'rollcall_peers_diverged{job="rollcall", instance="a"}',
          values: "0x29 stale _x2 0x1 2x3 0x2 1x3 0x2 1x3 0x70",
        }
      - {
          series: 'rollcall_peers_diverged{job="rollcall", instance="b"}',
          values: "0x33 1x3 stale _x2 0x1 2x3 0x2 1x3 0x70",
        }
      - {
          series: 'rollcall_cluster_members_missing{job="rollcall", instance="c"}',
          values: "0x29 1x15 stale _x2 2x1 0x70",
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
          - { labels: '{alertname="RollcallNodeNotReady"}', value: 3 }
          - { labels: '{alertname="RollcallNodesDisconnected"}', value: 2 }
          - { labels: '{alertname="RollcallNodesDiverged"}', value: 1 }
          - { labels: '{alertname="RollcallMembersMissing"}', value: 1 }

  - name: a converged side of a split, a lag and a severe warning fire, even if Prometheus sees only this node
    interval: 1m
    input_series:
      - { series: 'rollcall_cluster_converged{job="rollcall", instance="a"}', values: "1x60" }
      - { series: 'rollcall_cluster_members_missing{job="rollcall", instance="a"}', values: "2x60" }
      - { series: 'rollcall_cluster_lag_seconds{job="rollcall", instance="a"}', values: "0+60x60" }
      - { series: 'rollcall_cluster_warnings{job="rollcall", instance="a", kind="clock_differs"}', values: "1x60" }
      - { series: 'rollcall_cluster_warnings{job="rollcall", instance="a", kind="duplicate_node"}', values: "0x60" }
      - { series: 'rollcall_cluster_warnings{job="rollcall", instance="a", kind="inherited_data"}', values: "1x60" }
    promql_expr_test:
      - expr: count by (alertname, kind) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples:
          - { labels: '{alertname="RollcallMembersMissing"}', value: 1 }
          - { labels: '{alertname="RollcallClusterLagging"}', value: 1 }
          - { labels: '{alertname="RollcallClusterMisconfigured", kind="clock_differs"}', value: 1 }

  - name: each lasting problem fires its alert
    interval: 1m
    input_series:
      - { series: 'up{job="rollcall", instance="down"}', values: "0x60" }
      - { series: 'up{job="rollcall", instance="bad"}', values: "1x60" }
      - { series: 'up{job="rollcall", instance="good"}', values: "1x60" }
      - { series: 'rollcall_build_info{job="rollcall", instance="bad"}', values: "1x60" }
      - { series: 'rollcall_build_info{job="rollcall", instance="good"}', values: "1x60" }
      - { series: 'rollcall_ready{job="rollcall", instance="bad"}', values: "0x60" }
      - { series: 'rollcall_ready{job="rollcall", instance="good"}', values: "1x60" }
      - { series: 'rollcall_peers{job="rollcall", instance="bad", state="alive"}', values: "0x60" }
      - { series: 'rollcall_peers{job="rollcall", instance="good", state="alive"}', values: "3x60" }
      - { series: 'rollcall_peers_diverged{job="rollcall", instance="bad"}', values: "1x60" }
      - { series: 'rollcall_peers_diverged{job="rollcall", instance="good"}', values: "0x60" }
      - {
          series: 'process_start_time_seconds{job="rollcall", instance="bad"}',
          values: "0x9 600x9 1200x9 1800x9 2400x9 3000x9",
        }
      - { series: 'process_start_time_seconds{job="rollcall", instance="good"}', values: "0x60" }
      - { series: 'rollcall_capacity_used_ratio{job="rollcall", instance="bad"}', values: "0.95x60" }
      - { series: 'rollcall_capacity_used_ratio{job="rollcall", instance="good"}', values: "0.85x60" }
      - {
          series: 'rollcall_event_loop_lag_seconds_bucket{job="rollcall", instance="bad", le="0.5"}',
          values: "0+90x60",
        }
      - { series: 'rollcall_event_loop_lag_seconds_bucket{job="rollcall", instance="bad", le="1"}', values: "0+100x60" }
      - {
          series: 'rollcall_event_loop_lag_seconds_bucket{job="rollcall", instance="bad", le="+Inf"}',
          values: "0+100x60",
        }
      - {
          series: 'rollcall_event_loop_lag_seconds_bucket{job="rollcall", instance="good", le="0.5"}',
          values: "0+100x60",
        }
      - {
          series: 'rollcall_event_loop_lag_seconds_bucket{job="rollcall", instance="good", le="1"}',
          values: "0+100x60",
        }
      - {
          series: 'rollcall_event_loop_lag_seconds_bucket{job="rollcall", instance="good", le="+Inf"}',
          values: "0+100x60",
        }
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
          - { labels: '{alertname="RollcallNodeNotReady", instance="bad"}', value: 1 }
          - { labels: '{alertname="RollcallNodeRestarts", instance="bad"}', value: 1 }
          - { labels: '{alertname="RollcallNodesDisconnected", instance="bad"}', value: 1 }
          - { labels: '{alertname="RollcallNodesDiverged", instance="bad"}', value: 1 }
          - { labels: '{alertname="RollcallNodeAlmostFull", instance="bad"}', value: 1 }
          - { labels: '{alertname="RollcallNodeOverloaded", instance="bad"}', value: 1 }
          - { labels: '{alertname="RollcallAgentsSilent"}', value: 1 }
          - { labels: '{alertname="RollcallAgentsSuspect"}', value: 1 }
