# An always-on member in a container, built from the source: see docs/server.md. The image of a
# release has the same settings (release/image.go), but runs a keeper.
FROM golang:1.27 AS build
WORKDIR /src
COPY . .
RUN CGO_ENABLED=0 go build -trimpath -ldflags='-s -w' -o /demes ./cmd/demes && mkdir /data
RUN go run ./release -web /site

FROM scratch
COPY --from=build /demes /demes
COPY --from=build --chown=65532:65532 /data /data
COPY --from=build /site /usr/share/demes/site/
USER 65532:65532
ENV PATH=/ DEMES_DATA=/data
VOLUME /data
EXPOSE 4001/tcp 4001/udp
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=30s --timeout=10s --start-period=20s CMD ["/demes", "status"]
ENTRYPOINT ["/demes"]
CMD ["serve", "--member"]
