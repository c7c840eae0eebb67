# A group's own server: see docs/server.md. NAME leads to this machine, and "docker logs demes" has
# the setup link. LINK, from "demes invite --keeper", is optional.
# With --build, the image is built from this source.
#
#   echo NAME=chat.example.org > deploy/.env
#   docker compose -f deploy/server.compose.yaml up -d
name: demes-server
services:
  server:
    image: ghcr.io/demes-chat/demes
    build: ..
    container_name: demes
    # Without --site, it serves no code, and so cannot take the keys of browsers.
    command: [serve, --web, "${NAME:?set NAME to the name of this server}", --site, "${LINK:-}"]
    ports: ["443:443/tcp", "80:80/tcp", "4001:4001/udp", "4001:4001/tcp", "3478:3478/udp", "3478:3478/tcp"]
    sysctls: ["net.ipv4.ip_unprivileged_port_start=80"]
    volumes: ["data:/data"]
    restart: unless-stopped
    stop_grace_period: 20s
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
volumes:
  data:
