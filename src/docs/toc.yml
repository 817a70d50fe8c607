- name: Start
  href: start/
- name: Guides
  href: guides/
- name: Concepts
  href: concepts/
- name: Operations
  href: operations/
- name: Reference
  href: reference/
- name: Playground
  href: playground/index.md
