# Alert rules for Prometheus about the outbox. Use them together with ../../src/chart/alerts.yml.
# They go by age, because a receiver that hangs causes few failures, and a large backlog may be on time.
# Every replica reports the age. The median ignores one that is cut off, and so has an old state.
groups:
  - name: orders
    rules:
      - alert: OutboxLate
        expr: quantile by (job, rxraft_outbox_name) (0.5, rxraft_outbox_age_seconds) > 60
        for: 15s
        labels: { severity: warning }
        annotations:
          summary: "An item of the outbox {{ $labels.rxraft_outbox_name }} has waited for {{ $value | humanizeDuration }}"
          description: The alarm OutboxStuck in the leader's log names the item and the cause.

      - alert: OutboxVeryLate
        expr: quantile by (job, rxraft_outbox_name) (0.5, rxraft_outbox_age_seconds) > 3600
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "An item of the outbox {{ $labels.rxraft_outbox_name }} has waited for {{ $value | humanizeDuration }}"
          description: Repair the receiver, or remove its items with a command. Until then they stay in memory and in every snapshot.
