# An agent in a container: the programs and nothing else.
#   docker build -f deploy/Dockerfile -t spinglass .
#   docker run --network host --stop-timeout 45 -v spinglass:/var/lib/spinglass spinglass agent
# The agent may need 40 s to stop, and Docker would kill it after 10.
# A folder of the host that replaces the volume must belong to the user ID 65532.
FROM rust:1.100-bookworm AS build
WORKDIR /source
COPY . .
RUN cargo build --profile dist --locked && mkdir /programs /state && \
    for program in spinglass spinglass-lab; do \
        strip -o /programs/$program target/dist/$program || exit 1; \
    done

FROM gcr.io/distroless/cc-debian12:nonroot
COPY --from=build /programs/ /usr/bin/
# A new volume starts as a copy of this folder, with its owner: the image's user.
COPY --from=build --chown=65532:65532 /state /var/lib/spinglass
ENV SPINGLASS_SOCKET=/tmp/spinglass.sock \
    SPINGLASS_STATE=/var/lib/spinglass
VOLUME /var/lib/spinglass
# Gossip; SQL and HTTP are on loopback.
EXPOSE 7710/udp
# It has no shell: the program asks its own agent.
HEALTHCHECK --interval=10s --timeout=3s CMD ["/usr/bin/spinglass", "members"]
ENTRYPOINT ["/usr/bin/spinglass"]
CMD ["agent"]
