- name: Tutorial
  href: README.md
- name: 1. Elect a leader
  href: 1-elect.md
- name: 2. Replicate a state
  href: 2-replicate.md
- name: 3. Test a crash in virtual time
  href: 3-test.md
- name: 4. Run three nodes
  href: 4-three-nodes.md
- name: 5. Kill the leader
  href: 5-kill-the-leader.md
- name: Raft as a Scan
  href: raft-as-a-scan.md
- name: FAQ
  href: faq.md
- name: Coming from etcd, Consul or Redis locks
  href: coming-from.md
