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
- name: Compiler errors and warnings
  href: analyzer.md
- name: The command-line tool
  href: tool.md
- name: HTTP endpoints
  href: endpoints.md
- name: Platforms
  href: platforms.md
- name: Glossary
  href: glossary.md
- name: API
  href: api/toc.yml
- name: Protocol API
  href: protocol/toc.yml
