- name: Overview
  href: README.md
- name: Runbook
  href: runbook.md
- name: Deploying
  href: deploying.md
- name: Kubernetes
  href: kubernetes.md
- name: Security
  href: security.md
- name: Monitoring
  href: monitoring.md
- name: Maintenance
  href: maintenance.md
- name: Backup and restore
  href: backup.md
- name: Tuning
  href: tuning.md
- name: Native AOT
  href: native.md
