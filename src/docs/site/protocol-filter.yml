apiRules:
- include:
    uidRegex: ^RxRaft\.Protocol(\.|$)
- exclude:
    uidRegex: .*
    type: Type
