- name: Overview
  href: README.md
- name: Existing services
  href: existing-services.md
- name: Hosting
  href: hosting.md
- name: Leader work
  href: leader-work.md
- name: Jobs
  href: jobs.md
- name: Fencing in your database
  href: databases.md
- name: State machines
  href: state-machines.md
- name: Idempotency
  href: idempotency.md
- name: Ordering
  href: ordering.md
- name: Timers
  href: timers.md
- name: Outbox
  href: outbox.md
- name: Observables
  href: observables.md
- name: Composing
  href: composing.md
- name: Many observers
  href: many-observers.md
- name: Feed
  href: feed.md
- name: History
  href: history.md
- name: Remote clients
  href: clients.md
- name: Locks
  href: locks.md
- name: Workers
  href: workers.md
- name: Settings
  href: settings.md
- name: Orleans
  href: orleans.md
- name: Named state machines
  href: named-state-machines.md
- name: Upgrades
  href: upgrades.md
- name: Testing
  href: testing.md
- name: Swarm tests
  href: swarm.md
- name: Random faults
  href: simulation.md
- name: Serializers
  href: serializers.md
- name: Custom storage
  href: storage.md
