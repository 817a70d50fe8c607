- name: Tutorial
  href: README.md
- name: Raft as a Scan
  href: raft-as-a-scan.md
- name: FAQ
  href: faq.md
- name: Coming from etcd, Consul or Redis locks
  href: coming-from.md
