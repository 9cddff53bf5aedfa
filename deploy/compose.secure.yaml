# What make compose-up SECURE=yes adds to compose.yaml. SECRETS is the folder that it has filled. A container sees no key but its own.

x-layout: &layout "${SECRETS}/layout.toml:/etc/catalog-store/layout.toml:ro"
x-roles: &roles "${SECRETS}/roles:/etc/catalog-store/roles:ro"

services:
  catalog-1:
    volumes: [*layout, *roles, "${SECRETS}/tls-authority/hosts/catalog-1:/etc/catalog-store/tls:ro"]
  catalog-2:
    volumes: [*layout, *roles, "${SECRETS}/tls-authority/hosts/catalog-2:/etc/catalog-store/tls:ro"]
  catalog-3:
    volumes: [*layout, *roles, "${SECRETS}/tls-authority/hosts/catalog-3:/etc/catalog-store/tls:ro"]
  order-1:
    volumes: [*layout, *roles, "${SECRETS}/tls-authority/hosts/order-1:/etc/catalog-store/tls:ro"]
  order-2:
    volumes: [*layout, *roles, "${SECRETS}/tls-authority/hosts/order-2:/etc/catalog-store/tls:ro"]
  frontend-1:
    volumes: [*layout, *roles, "${SECRETS}/tls-authority/hosts/frontend-1:/etc/catalog-store/tls:ro"]
