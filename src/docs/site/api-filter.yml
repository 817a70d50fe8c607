apiRules:
- exclude:
    uidRegex: ^RxRaft\.Protocol(\.|$)
- exclude:
    uidRegex: ^System\.(Object|ValueType|Exception)\.
