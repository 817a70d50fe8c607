# Alert rules for Prometheus. Replace job="flags" with your job, and fit the 14 days to the lifetime of your certificates.
groups:
  - name: rxraft
    rules:
      - alert: RaftNoLeader
        expr: sum by (job) (rxraft_role{rxraft_role="leader"}) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has no leader, so writes fail"
          description: Run rxraft status, and start the missing nodes. If most disks are lost, use rxraft recover.

      - alert: RaftClusterDown
        expr: max by (job) (up{job="flags"}) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.job }} answers"
          description: Start the nodes, and read their logs.

      - alert: RaftNodeDown
        expr: up{job="flags"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: Start or replace it before another node fails.

      - alert: RaftFailureToleranceReduced
        expr: min by (job) (rxraft_cluster_failure_tolerance) < max by (job) (rxraft_cluster_max_failure_tolerance)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} can take only {{ $value }} more failures"
          description: rxraft status names the voters that do not count. Repair, replace or remove them before you restart another.

      - alert: RaftNodeWithoutLeader
        expr: sum by (job, instance) (rxraft_role{rxraft_role=~"pre_candidate|candidate"}) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reaches no leader"
          description: Look for failed connections in its log.

      - alert: RaftAlarm
        expr: rxraft_alarm_active > 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has the alarm {{ $labels.rxraft_alarm_kind }}"
          description: rxraft status shows the message. See src/docs/reference/alarms.md of RxRaft.

      - alert: RaftFrequentElections
        expr: sum by (job) (increase(rxraft_elections_total{rxraft_election_reason!="transfer"}[15m])) > 5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} keeps losing its leader"
          description: Look for pauses and packet loss, or raise MinElectionTimeout.

      - alert: RaftFollowerBehind
        expr: rxraft_follower_lag > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "S{{ $labels.rxraft_peer_id }} of {{ $labels.job }} is far behind"
          description: Check its disk and its network.

      - alert: RaftStateMachineBehind
        expr: rxraft_entry_unapplied > 10000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} applies commands too slowly"
          description: Reduce the load, or make Apply faster.

      - alert: RaftProposalsFail
        expr: sum by (job) (rate(rxraft_proposals_total{rxraft_proposal_outcome!~"applied|cancelled"}[5m]))
          / sum by (job) (rate(rxraft_proposals_total[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "More than 5 % of the commands to {{ $labels.job }} fail"
          description: The dashboard shows their outcomes.

      - alert: RaftSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(rxraft_storage_write_duration_seconds_bucket[5m]))) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Writes at {{ $labels.instance }} take more than 250 ms"
          description: Give it a faster disk. If it leads, run rxraft transfer.

      - alert: RaftCertificateExpires
        expr: rxraft_certificate_time_left_seconds < 14 * 86400
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} or its authority has less than 14 days left"
          description: Replace the files. The node needs no restart.

      - alert: RaftCertificatesRejected
        expr: increase(rxraft_transport_connection_rejected_total{rxraft_rejection_reason=~"tls_failed|wrong_certificate"}[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "TLS handshakes with {{ $labels.instance }} fail"
          description: Its log names the certificate.
