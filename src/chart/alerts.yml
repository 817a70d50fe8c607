# Alert rules for Prometheus, for the voters of one cluster in the job "rxraft". With monitoring.enabled, the chart installs them.
# Without Kubernetes, copy this file, and replace the job in each selector. Fit the 14 days to the lifetime of your certificates.
groups:
  - name: rxraft
    rules:
      - alert: RaftNoLeader
        expr: sum by (job) (rxraft_role{job="rxraft", rxraft_role="leader"}) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has no leader, so writes fail"
          description: Run rxraft status, and start the missing nodes. If most disks are lost, use rxraft recover.

      - alert: RaftClusterDown
        # Discovery drops the targets of pods that cannot be scheduled, and then there is no "up" to compare.
        expr: absent(rxraft_role{job="rxraft"})
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.job }} answers"
          description: Start the nodes, and read their logs.

      - alert: RaftNodeDown
        expr: up{job="rxraft"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Start or replace it before another node fails.

      - alert: RaftFailureToleranceReduced
        expr: min by (job) (rxraft_cluster_failure_tolerance{job="rxraft"})
          < max by (job) (rxraft_cluster_max_failure_tolerance{job="rxraft"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} can tolerate only {{ $value }} more node failures"
          description: rxraft status names the voters that do not count. Repair, replace or remove them before you restart another.

      - alert: RaftNodeWithoutLeader
        expr: sum by (job, instance) (rxraft_role{job="rxraft", rxraft_role=~"pre_candidate|candidate"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reaches no leader"
          description: Look for failed connections in its log.

      - alert: RaftAlarm
        expr: rxraft_alarm_active{job="rxraft", rxraft_alarm_kind!="state_nearly_full"} > 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.rxraft_alarm_kind }}"
          description: rxraft status shows the message. See src/docs/reference/alarms.md of RxRaft.

      - alert: RaftStateNearlyFull
        expr: rxraft_alarm_active{job="rxraft", rxraft_alarm_kind="state_nearly_full"} > 0
        for: 15s
        labels: { severity: warning }
        annotations:
          summary: "The state of {{ $labels.instance }} has reached three quarters of its limit"
          description: rxraft status shows the size of each state machine. Remove data, or give the nodes more memory.

      - alert: RaftStateFillsUp
        # The seconds that are left at the rate of the last hour. They are negative while the state shrinks.
        expr: min by (job) ((rxraft_state_room_bytes{job="rxraft"} / -deriv(rxraft_state_room_bytes{job="rxraft"}[1h])) > 0) < 4 * 3600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The state of {{ $labels.job }} will be full in {{ $value | humanizeDuration }}"
          description: Commands are then rejected. Remove data, or give the nodes more memory.

      - alert: RaftFrequentElections
        expr: sum by (job) (increase(rxraft_elections_total{job="rxraft", rxraft_election_reason!="transfer"}[15m])) > 5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} keeps losing its leader"
          description: Look for pauses and packet loss, or raise MinElectionTimeout.

      - alert: RaftFollowerBehind
        expr: rxraft_follower_lag{job="rxraft"} > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "S{{ $labels.rxraft_peer_id }} of {{ $labels.job }} is far behind"
          description: Check its disk and its network.

      - alert: RaftStateMachineBehind
        expr: rxraft_entry_unapplied{job="rxraft"} > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} applies commands too slowly"
          description: Reduce the load, or make Apply faster.

      - alert: RaftProposalsFail
        expr: sum by (job) (rate(rxraft_proposals_total{job="rxraft", rxraft_proposal_outcome!~"applied|cancelled"}[5m]))
          / sum by (job) (rate(rxraft_proposals_total{job="rxraft"}[5m])) > 0.05
        for: 10m       # longer than the window, in which a single failover stays
        labels: { severity: warning }
        annotations:
          summary: "More than 5 % of the commands to {{ $labels.job }} fail"
          description: The Grafana dashboard shows their outcomes.

      - alert: RaftReadsFail
        expr: sum by (job) (rate(rxraft_reads_total{job="rxraft", rxraft_read_outcome="failed"}[5m]))
          / sum by (job) (rate(rxraft_reads_total{job="rxraft"}[5m])) > 0.05
        for: 10m       # longer than the window, in which a single failover stays
        labels: { severity: warning }
        annotations:
          summary: "More than 5 % of the reads at {{ $labels.job }} fail"
          description: rxraft status shows nodes that have no leader, or whose state machine is behind.

      - alert: RaftSlowPeer
        expr: histogram_quantile(0.9, sum by (job, rxraft_peer_id, le) (
          rate(rxraft_peer_round_trip_duration_seconds_bucket{job="rxraft"}[5m]))) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "S{{ $labels.rxraft_peer_id }} of {{ $labels.job }} needs more than 250 ms to answer its leader"
          description: Check its network, its disk and its CPU. If the distance is the cause, raise MinElectionTimeout.

      - alert: RaftSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (
          rate(rxraft_storage_write_duration_seconds_bucket{job="rxraft"}[5m]))) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Writes at {{ $labels.instance }} take more than 250 ms"
          description: Give it a faster disk. If it leads, run rxraft transfer.

      # The node that the backup follows has the lowest value. A node that has restarted has none until it is followed again.
      - alert: RaftBackupBehind
        expr: min by (job) (rxraft_backup_lag_seconds{job="rxraft"}) > 120
          or (count by (job) (last_over_time(rxraft_backup_lag_seconds{job="rxraft"}[1d]))
            unless (count by (job) (rxraft_backup_lag_seconds{job="rxraft"})))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The continuous backup of {{ $labels.job }} has saved nothing for minutes"
          description: Check that it runs and that its disk has room. Its log names the cause.

      - alert: RaftCertificateExpires
        expr: rxraft_certificate_time_left_seconds{job="rxraft"} < 14 * 86400
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} or its authority has less than 14 days left"
          description: Replace the files. The node needs no restart.

      - alert: RaftCertificatesRejected
        expr: increase(rxraft_transport_connection_rejected_total{job="rxraft", rxraft_rejection_reason=~"tls_failed|wrong_certificate"}[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "TLS handshakes with {{ $labels.instance }} fail"
          description: Its log names the certificate.
