# Three catalogs, two order servers and one front end. Start them with docker compose up --build, which needs no Rust
# on the host, or with make compose-up.
#
# Clients reach only the front end. Replicas talk to each other on `peers`. Each replica shares another network with the
# servers that ask it. Only the network `clients` leads outside.
#
# To see a partition: docker network disconnect catalog-store_peers catalog-1, and the same with `connect` to end it.

x-server: &server
  # The first service of each kind builds the image for all. No registry has them.
  pull_policy: never
  # After a crash or a reboot, but not after docker stop or docker kill.
  restart: unless-stopped
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  # Docker forwards the name of a stopped container to other DNS servers, which do not answer. Wait 1 s, not 10.
  dns_opt: ["timeout:1", "attempts:1"]
  # Time for a leader to hand over, and to finish current requests.
  stop_grace_period: 20s

x-catalog: &catalog
  <<: *server
  image: catalog-store/catalog-raft:${TAG:-local}

# The first start founds the store, and notes that in a volume of its own. Replicas that later find their volumes empty refuse
# to found another one.
x-notes: &notes "notes:/var/lib/catalog-store-notes"
x-replica-environment: &replica-environment
  CATALOG_STORE_NEW_STORE_UNLESS: /var/lib/catalog-store-notes/founded
  CATALOG_STORE_PUBLISHED: none

x-order: &order
  <<: *server
  image: catalog-store/order:${TAG:-local}
  networks: [replica-1, replica-2, replica-3]

services:
  catalog-1:
    <<: *catalog
    container_name: ${PREFIX:-}catalog-1
    build: {context: ., target: catalog-raft, args: [BUILDER]}
    environment: {<<: *replica-environment, CATALOG_STORE_INSTANCE: 1}
    volumes: ["./deploy/compose.toml:/etc/catalog-store/layout.toml:ro", "catalog-1:/var/lib/catalog-store", *notes]
    networks: [peers, replica-1]
  catalog-2:
    <<: *catalog
    container_name: ${PREFIX:-}catalog-2
    environment: {<<: *replica-environment, CATALOG_STORE_INSTANCE: 2}
    volumes: ["./deploy/compose.toml:/etc/catalog-store/layout.toml:ro", "catalog-2:/var/lib/catalog-store", *notes]
    networks: [peers, replica-2]
  catalog-3:
    <<: *catalog
    container_name: ${PREFIX:-}catalog-3
    environment: {<<: *replica-environment, CATALOG_STORE_INSTANCE: 3}
    volumes: ["./deploy/compose.toml:/etc/catalog-store/layout.toml:ro", "catalog-3:/var/lib/catalog-store", *notes]
    networks: [peers, replica-3]
  order-1:
    <<: *order
    container_name: ${PREFIX:-}order-1
    build: {context: ., target: order, args: [BUILDER]}
    environment: {CATALOG_STORE_INSTANCE: 1, CATALOG_STORE_PUBLISHED: none}
    volumes: ["./deploy/compose.toml:/etc/catalog-store/layout.toml:ro", "order-1:/var/lib/catalog-store"]
  order-2:
    <<: *order
    container_name: ${PREFIX:-}order-2
    environment: {CATALOG_STORE_INSTANCE: 2, CATALOG_STORE_PUBLISHED: none}
    volumes: ["./deploy/compose.toml:/etc/catalog-store/layout.toml:ro", "order-2:/var/lib/catalog-store"]
  frontend-1:
    <<: *server
    container_name: ${PREFIX:-}frontend-1
    build: {context: ., target: frontend, args: [BUILDER]}
    image: catalog-store/frontend:${TAG:-local}
    environment: {CATALOG_STORE_INSTANCE: 1, CATALOG_STORE_PUBLISHED: "${PUBLISH:-127.0.0.1:35303}"}
    volumes: ["./deploy/compose.toml:/etc/catalog-store/layout.toml:ro", "frontend-1:/var/lib/catalog-store"]
    networks: [replica-1, replica-2, replica-3, clients]
    # Reachable from this machine only, unless PUBLISH is set, for example to 0.0.0.0:35303. Change the address only through
    # PUBLISH, which also tells the front end whether it must insist on TLS and tokens.
    ports: ["${PUBLISH:-127.0.0.1:35303}:35303"]

networks:
  peers: {internal: true}
  replica-1: {internal: true}
  replica-2: {internal: true}
  replica-3: {internal: true}
  clients: {}

volumes:
  {catalog-1: {}, catalog-2: {}, catalog-3: {}, order-1: {}, order-2: {}, frontend-1: {}, notes: {}}
