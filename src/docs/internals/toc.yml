- name: Architecture
  href: architecture.md
- name: The network
  href: network.md
- name: Storage format
  href: formats.md
- name: Safeguards
  href: safeguards.md
- name: Verification
  href: verification.md
- name: Benchmarks
  href: benchmarks.md
