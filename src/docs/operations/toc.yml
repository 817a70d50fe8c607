- name: Overview
  href: README.md
- name: Production checklist
  href: checklist.md
- name: Troubleshooting by symptom
  href: troubleshooting.md
- name: Deploying a cluster
  href: deploying.md
- name: Kubernetes
  href: kubernetes.md
- name: Native AOT
  href: native.md
- name: TLS and certificates
  href: tls.md
- name: Clients, operators and their permissions
  href: access.md
- name: Rolling restarts and upgrades
  href: upgrading.md
- name: Changing the members
  href: members.md
- name: Monitoring a cluster
  href: monitoring.md
- name: Recovering a cluster
  href: recovering.md
- name: Tuning timeouts and limits
  href: tuning.md
