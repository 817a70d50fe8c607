- name: Overview
  href: README.md
- name: Options of a node
  href: options.md
- name: Options of a client
  href: client-options.md
- name: Alarms
  href: alarms.md
- name: Metrics
  href: metrics.md
- name: Compiler warnings
  href: analyzer.md
- name: The command-line tool
  href: tool.md
- name: HTTP endpoints
  href: endpoints.md
- name: State machines in detail
  href: state-machines.md
- name: Serializers in detail
  href: serializers.md
- name: Timers in detail
  href: timers.md
- name: The feed in detail
  href: feed.md
- name: Jobs in detail
  href: jobs.md
- name: Workers in detail
  href: workers.md
- name: Settings in detail
  href: settings.md
- name: Upgrades in detail
  href: upgrades.md
- name: Swarm tests in detail
  href: swarm.md
- name: Platforms
  href: platforms.md
- name: Glossary
  href: glossary.md
- name: API
  href: api/toc.yml
- name: Protocol API
  href: protocol/toc.yml
