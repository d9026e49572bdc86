# Three nats-servers, three nodes and the services on one machine, for testing. The folder ./bin contains
# `glomer-nats` and the node.
x-node: &node
  image: debian:stable-slim
  restart: always
  depends_on: [nats1, nats2, nats3]
  volumes: ["./bin:/usr/local/bin/glomer:ro"]
  environment: &place
    GLOMER_CLUSTER: shop
    GLOMER_NODES: n1,n2,n3
    NATS_URL: nats://nats1:4222,nats://nats2:4222,nats://nats3:4222
    NATS_USER: shop
    NATS_PASSWORD: ${NATS_PASSWORD:?set it in .env}

x-nats: &nats
  image: nats:2.15.4
  restart: always
  command: ["-c", "/etc/nats/nats-server.conf"]
  stop_signal: SIGUSR2
  stop_grace_period: 60s

x-nats-environment: &nats-environment
  NATS_USER: shop
  NATS_PASSWORD: ${NATS_PASSWORD:?set it in .env}
  NATS_ROUTES: "[nats://shop:${NATS_PASSWORD}@nats1:6222,nats://shop:${NATS_PASSWORD}@nats2:6222,nats://shop:${NATS_PASSWORD}@nats3:6222]"

services:
  nats1:
    <<: *nats
    environment: { <<: *nats-environment, NATS_NAME: nats1 }
    volumes: ["./nats-server.conf:/etc/nats/nats-server.conf:ro", "nats1:/var/lib/nats"]
    ports: ["127.0.0.1:4222:4222"]
  nats2:
    <<: *nats
    environment: { <<: *nats-environment, NATS_NAME: nats2 }
    volumes: ["./nats-server.conf:/etc/nats/nats-server.conf:ro", "nats2:/var/lib/nats"]
  nats3:
    <<: *nats
    environment: { <<: *nats-environment, NATS_NAME: nats3 }
    volumes: ["./nats-server.conf:/etc/nats/nats-server.conf:ro", "nats3:/var/lib/nats"]

  services:
    <<: *node
    command: ["/usr/local/bin/glomer/glomer-nats", "services", "--replicas", "3"]

  n1:
    <<: *node
    command: &run ["/usr/local/bin/glomer/glomer-nats", "node", "--", "/usr/local/bin/glomer/broadcast"]
    environment: { <<: *place, GLOMER_ID: n1 }
  n2:
    <<: *node
    command: *run
    environment: { <<: *place, GLOMER_ID: n2, NATS_URL: "nats://nats2:4222,nats://nats3:4222,nats://nats1:4222" }
  n3:
    <<: *node
    command: *run
    environment: { <<: *place, GLOMER_ID: n3, NATS_URL: "nats://nats3:4222,nats://nats1:4222,nats://nats2:4222" }

volumes:
  nats1:
  nats2:
  nats3:
