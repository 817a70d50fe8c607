# For .ci/alerts. Each check lists all alerts that fire, so it also shows that the others are silent.
rule_files: [../src/chart/alerts.yml]
evaluation_interval: 15s

tests:
  - name: A healthy cluster has no alert, whatever another job reports
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'up{job="rxraft", instance="a"}', values: 1x120 }
      - { series: 'rxraft_state_room_bytes{job="rxraft", instance="a"}', values: 1000000-100x120 }
      - { series: 'rxraft_reads_total{job="rxraft", instance="a", rxraft_read_outcome="confirmed"}', values: 0+100x120 }
      - { series: 'rxraft_reads_total{job="rxraft", instance="a", rxraft_read_outcome="failed"}', values: 0+1x120 }
      - { series: 'rxraft_peer_round_trip_duration_seconds_bucket{job="rxraft", instance="a", rxraft_peer_id="2", le="0.25"}', values: 0+99x120 }
      - { series: 'rxraft_peer_round_trip_duration_seconds_bucket{job="rxraft", instance="a", rxraft_peer_id="2", le="1"}', values: 0+100x120 }
      - { series: 'rxraft_peer_round_trip_duration_seconds_bucket{job="rxraft", instance="a", rxraft_peer_id="2", le="+Inf"}', values: 0+100x120 }
      - { series: 'up{job="other", instance="a"}', values: 0x120 }
      - { series: 'rxraft_alarm_active{job="other", instance="a", rxraft_alarm_kind="log_damaged"}', values: 1x120 }
    promql_expr_test:
      - expr: &firing 'max by (alertname, severity) (ALERTS{alertstate="firing"})'
        eval_time: 60m
        exp_samples: []

  - name: All targets vanish
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x5 stale }
      - { series: 'up{job="rxraft", instance="a"}', values: 1x5 stale }
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 8m
        exp_samples:
          - { labels: '{alertname="RaftClusterDown", severity="critical"}', value: 1 }

  - name: All targets are down
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x5 stale }
      - { series: 'up{job="rxraft", instance="a"}', values: 1x5 0x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - { labels: '{alertname="RaftClusterDown", severity="critical"}', value: 1 }
          - { labels: '{alertname="RaftNodeDown", severity="warning"}', value: 1 }

  - name: The last node has no quorum
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 0x10 }
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="pre_candidate"}', values: 1x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples:
          - { labels: '{alertname="RaftNoLeader", severity="critical"}', value: 1 }
          - { labels: '{alertname="RaftNodeWithoutLeader", severity="warning"}', value: 1 }

  - name: A voter is missing for longer than a restart
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'rxraft_cluster_failure_tolerance{job="rxraft", instance="a"}', values: 0x10 }
      - { series: 'rxraft_cluster_max_failure_tolerance{job="rxraft", instance="a"}', values: 1x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 3m
        exp_samples: []
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="RaftFailureToleranceReduced", severity="warning"}', value: 1 }

  - name: A nearly full state is a warning, and a full one is critical
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'rxraft_alarm_active{job="rxraft", instance="a", rxraft_alarm_kind="state_nearly_full"}', values: 1x5 0x5 }
      - { series: 'rxraft_alarm_active{job="rxraft", instance="a", rxraft_alarm_kind="state_full"}', values: 0x5 1x5 }
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples:
          - { labels: '{alertname="RaftStateNearlyFull", severity="warning"}', value: 1 }
      - expr: *firing
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="RaftAlarm", severity="critical"}', value: 1 }

  - name: The room lasts for five hours, and then for less than four
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'rxraft_state_room_bytes{job="rxraft", instance="a"}', values: 300000-1000x120 }
    promql_expr_test:
      - expr: *firing
        eval_time: 55m
        exp_samples: []
      - expr: *firing
        eval_time: 80m
        exp_samples:
          - { labels: '{alertname="RaftStateFillsUp", severity="warning"}', value: 1 }

  - name: A state that shrinks or stays does not fill up
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'rxraft_state_room_bytes{job="rxraft", instance="a"}', values: 1000+1000x120 }
      - { series: 'rxraft_state_room_bytes{job="rxraft", instance="b"}', values: 1000x120 }
    promql_expr_test:
      - expr: *firing
        eval_time: 60m
        exp_samples: []

  - name: The leader changes each minute
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'rxraft_elections_total{job="rxraft", instance="a", rxraft_election_reason="leader_timeout"}', values: 0+1x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 4m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="RaftFrequentElections", severity="warning"}', value: 1 }

  - name: Transfers do not count as elections
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'rxraft_elections_total{job="rxraft", instance="a", rxraft_election_reason="transfer"}', values: 0+1x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples: []

  - name: A follower and a state machine are behind
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'rxraft_follower_lag{job="rxraft", instance="a", rxraft_peer_id="2"}', values: 20000x10 }
      - { series: 'rxraft_entry_unapplied{job="rxraft", instance="a"}', values: 20000x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 7m
        exp_samples:
          - { labels: '{alertname="RaftFollowerBehind", severity="warning"}', value: 1 }
          - { labels: '{alertname="RaftStateMachineBehind", severity="warning"}', value: 1 }

  - name: A tenth of the commands and reads fail
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'rxraft_proposals_total{job="rxraft", instance="a", rxraft_proposal_outcome="applied"}', values: 0+90x20 }
      - { series: 'rxraft_proposals_total{job="rxraft", instance="a", rxraft_proposal_outcome="rejected"}', values: 0+10x20 }
      - { series: 'rxraft_reads_total{job="rxraft", instance="a", rxraft_read_outcome="confirmed"}', values: 0+90x20 }
      - { series: 'rxraft_reads_total{job="rxraft", instance="a", rxraft_read_outcome="failed"}', values: 0+10x20 }
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="RaftProposalsFail", severity="warning"}', value: 1 }
          - { labels: '{alertname="RaftReadsFail", severity="warning"}', value: 1 }

  - name: A peer and a disk are slow
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'rxraft_peer_round_trip_duration_seconds_bucket{job="rxraft", instance="a", rxraft_peer_id="2", le="0.25"}', values: 0+50x120 }
      - { series: 'rxraft_peer_round_trip_duration_seconds_bucket{job="rxraft", instance="a", rxraft_peer_id="2", le="1"}', values: 0+100x120 }
      - { series: 'rxraft_peer_round_trip_duration_seconds_bucket{job="rxraft", instance="a", rxraft_peer_id="2", le="+Inf"}', values: 0+100x120 }
      - { series: 'rxraft_storage_write_duration_seconds_bucket{job="rxraft", instance="a", le="0.25"}', values: 0+90x120 }
      - { series: 'rxraft_storage_write_duration_seconds_bucket{job="rxraft", instance="a", le="1"}', values: 0+100x120 }
      - { series: 'rxraft_storage_write_duration_seconds_bucket{job="rxraft", instance="a", le="+Inf"}', values: 0+100x120 }
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: []
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="RaftSlowDisk", severity="warning"}', value: 1 }
          - { labels: '{alertname="RaftSlowPeer", severity="warning"}', value: 1 }

  - name: A continuous backup moves to another node, and later stops
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'rxraft_backup_lag_seconds{job="rxraft", instance="a"}', values: 3+60x40 }
      - { series: 'rxraft_backup_lag_seconds{job="rxraft", instance="b"}', values: 3x20 63+60x19 }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples: []
      - expr: *firing
        eval_time: 30m
        exp_samples:
          - { labels: '{alertname="RaftBackupBehind", severity="warning"}', value: 1 }

  - name: A continuous backup does not return after a restart of the nodes
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'rxraft_backup_lag_seconds{job="rxraft", instance="a"}', values: 3x10 stale }
    promql_expr_test:
      - expr: *firing
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="RaftBackupBehind", severity="warning"}', value: 1 }

  - name: A certificate expires, and handshakes fail
    interval: 1m
    input_series:
      - { series: 'rxraft_role{job="rxraft", instance="a", rxraft_role="leader"}', values: 1x120 }
      - { series: 'rxraft_certificate_time_left_seconds{job="rxraft", instance="a"}', values: 86400x10 }
      - { series: 'rxraft_transport_connection_rejected_total{job="rxraft", instance="a", rxraft_rejection_reason="tls_failed"}', values: 0+1x10 }
    promql_expr_test:
      - expr: *firing
        eval_time: 9m
        exp_samples:
          - { labels: '{alertname="RaftCertificateExpires", severity="warning"}', value: 1 }
          - { labels: '{alertname="RaftCertificatesRejected", severity="warning"}', value: 1 }
