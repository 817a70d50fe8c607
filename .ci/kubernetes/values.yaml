image: { tag: check }
toolImage: { tag: check }
clients:
  shop: { write: [workers, locks, settings] }
  ada: { operator: true }
stopDelaySeconds: 10
