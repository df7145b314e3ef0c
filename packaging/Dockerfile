# ./run --image builds it, with the Debian package's directory as the build context. It contains the binaries and their dependencies.
ARG DEBIAN=debian:bookworm-slim
FROM $DEBIAN AS extracted
ARG ARCH=amd64
COPY skep_*_${ARCH}.deb /skep.deb
RUN dpkg -x /skep.deb /skep

FROM $DEBIAN
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates iptables libssl3 nftables restic tzdata wireguard-tools \
  && rm -rf /var/lib/apt/lists/*
COPY --from=extracted /skep/usr/bin /usr/bin
COPY --from=extracted /skep/usr/share/doc/skep /usr/share/doc/skep
VOLUME /var/lib/swarmd
EXPOSE 4242
ENTRYPOINT ["swarmd"]
