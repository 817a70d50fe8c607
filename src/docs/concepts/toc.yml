- name: Two shapes
  href: shapes.md
- name: The reducer
  href: reducer.md
- name: Guarantees
  href: guarantees.md
- name: Leases and fencing tokens
  href: leases-and-fencing.md
- name: Time and clocks
  href: time.md
- name: Threads
  href: threads.md
- name: What RxRaft cannot check
  href: unchecked.md
