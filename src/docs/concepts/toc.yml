- name: How RxRaft works
  href: how-it-works.md
- name: Guarantees
  href: guarantees.md
- name: How nodes notice a changed rule
  href: releases.md
- name: Leases and fencing tokens
  href: leases-and-fencing.md
- name: Embedded or dedicated cluster
  href: topologies.md
