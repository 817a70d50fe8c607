- name: Overview
  href: README.md
- name: Build a replicated domain
- name: State machines
  href: state-machines.md
- name: Tables
  href: tables.md
- name: Hosting and clients
  href: hosting.md
- name: Idempotency
  href: idempotency.md
- name: Timers
  href: timers.md
- name: Transactional outbox
  href: outbox.md
- name: Live queries
  href: live-queries.md
- name: Change feed
  href: change-feed.md
- name: The life of records
  href: records.md
- name: Upgrades
  href: upgrades.md
- name: Serializers
  href: serializers.md
- name: Test it
- name: Testing
  href: testing.md
- name: Fault injection
  href: fault-injection.md
- name: Coordinate background work
- name: Leader election
  href: leader-election.md
- name: Singleton services
  href: singleton-services.md
- name: Jobs
  href: jobs.md
- name: Workers
  href: workers.md
- name: Locks
  href: locks.md
- name: Fencing a database
  href: databases.md
- name: Settings
  href: settings.md
- name: Orleans
  href: orleans.md
- name: Extend RxRaft
- name: Named state machines
  href: named-state-machines.md
- name: Custom storage
  href: storage.md
