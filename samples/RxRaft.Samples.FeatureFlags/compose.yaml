name: flags

x-replica: &replica
  build: { context: ../.., dockerfile: samples/RxRaft.Samples.FeatureFlags/Dockerfile }
  restart: unless-stopped
  stop_grace_period: 30s

x-settings: &settings
  Token: ${RXRAFT_TOKEN:?set RXRAFT_TOKEN to a long random text}
  Raft__Listen: "[::]:7000"
  Raft__Peers__1: flags-1:7000
  Raft__Peers__2: flags-2:7000
  Raft__Peers__3: flags-3:7000
  Raft__DataDirectory: /data
  Raft__AllowPlaintext: "true"      # port 7000 is not published. Between machines, use Raft__Tls instead

services:
  flags-1:
    <<: *replica
    environment: { <<: *settings, Raft__Id: "1" }
    ports: ["127.0.0.1:5001:8080"]
    volumes: ["data-1:/data"]
  flags-2:
    <<: *replica
    environment: { <<: *settings, Raft__Id: "2" }
    ports: ["127.0.0.1:5002:8080"]
    volumes: ["data-2:/data"]
  flags-3:
    <<: *replica
    environment: { <<: *settings, Raft__Id: "3" }
    ports: ["127.0.0.1:5003:8080"]
    volumes: ["data-3:/data"]

volumes: { data-1: {}, data-2: {}, data-3: {} }
