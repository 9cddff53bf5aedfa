# One target for each of the images catalog-raft, order and frontend, and the target server with all programs:
# docker build --target order .
#
# BUILDER is any image with Rust 1.89 and apt-get. It compiles the programs and collects their libraries (.ci/build/image-root). If
# the context already has `image/`, as `make images` provides when no registry can be reached, BUILDER needs only a shell.
# RUNTIME is the base of the final images.
ARG BUILDER=rust:1-bookworm
ARG RUNTIME=scratch

FROM ${BUILDER} AS build
WORKDIR /src
COPY . .
# For --version: the context has no git history.
ARG CATALOG_STORE_COMMIT=
RUN [ -d image ] || { .ci/setup/tools && CARGO_TARGET_DIR=/target .ci/build/programs /built --profile dist \
    && .ci/build/image-root /built image; }

FROM ${RUNTIME} AS base
COPY --from=build /src/image/base/ /
# A volume that is mounted here for the first time takes over its owner.
COPY --from=build --chown=65532:65532 /src/image/data/ /var/lib/catalog-store/
# The layout is mounted at this path; the instance says which of its kind a container is.
ENV CATALOG_STORE_CONFIG=/etc/catalog-store/layout.toml \
    CATALOG_STORE_INSTANCE=1 \
    CATALOG_STORE_IN_CONTAINER=yes \
    CATALOG_STORE_RUN_DIR=/var/lib/catalog-store
USER 65532:65532
VOLUME /var/lib/catalog-store

FROM base AS catalog-raft
# The mount point of the volume in which Compose keeps the note that a store was founded.
COPY --from=build --chown=65532:65532 /src/image/data/ /var/lib/catalog-store-notes/
# The command line too, for backups: clients do not reach the peer ports.
COPY --from=build /src/image/programs/catalog-raft /src/image/programs/catalogctl /usr/local/bin/
HEALTHCHECK --interval=5s --timeout=4s --start-period=60s CMD ["catalog-raft", "--check"]
ENTRYPOINT ["catalog-raft", "--log-stderr"]
EXPOSE 50001 51001

FROM base AS order
COPY --from=build /src/image/programs/order /usr/local/bin/
HEALTHCHECK --interval=5s --timeout=4s --start-period=60s CMD ["order", "--check"]
ENTRYPOINT ["order", "--log-stderr"]
EXPOSE 35301

FROM base AS frontend
COPY --from=build /src/image/programs/frontend /usr/local/bin/
HEALTHCHECK --interval=5s --timeout=4s --start-period=60s CMD ["frontend", "--check"]
ENTRYPOINT ["frontend", "--log-stderr"]
EXPOSE 35303

# All programs. Arguments after the image's name are options of the dev store; --entrypoint runs another program.
FROM ${RUNTIME} AS server
COPY --from=build /src/image/base/ /
COPY --from=build --chown=65532:65532 /src/image/data/ /var/lib/catalog-store/
COPY --from=build /src/image/programs/ /usr/local/bin/
# Without the address, catalogctl would expect the three replicas of layout 4.
ENV CATALOG_STORE_ADDRESS=127.0.0.1:35303 \
    CATALOG_STORE_IN_CONTAINER=yes
USER 65532:65532
WORKDIR /var/lib/catalog-store
# The included layout 4 has its front end on the same port.
HEALTHCHECK --interval=2s --timeout=4s --start-period=60s CMD ["frontend", "--check", "--config", "4"]
ENTRYPOINT ["cluster-config", "dev", "--listen", "0.0.0.0:35303"]
EXPOSE 35303
