# Two signaling servers behind Caddy, with Redis between them and coturn beside them. Before `docker compose up`:
#   1. enter your host names in Caddyfile, turnserver.conf and the variables below, and your video's folder in VIDEO_DIR;
#   2. mkdir secrets && for name in turn-secret token-secret metrics-token; do openssl rand -hex 32 | tr -d '\n' > secrets/$name; done
#   3. openssl genpkey -algorithm ed25519 > secrets/manifest-key
#   4. chmod 700 secrets && chmod 644 secrets/*  # The containers read these files as other users.
#   5. open UDP ports 3480 to 3483, on which the servers serve STUN; coturn has 3478;
#   6. have your site sign its pages' tokens with secrets/token-secret (docs/signaling/access.md): TURN is only for clients with a
#      token. For a site without tokens, delete the three TOKEN and TURN variables and the service coturn.
# policy/policy.json turns peers off, or on for a share of your viewers.
# The status page is then at https://signal.example/status. Its token is in secrets/metrics-token.
# Tests have Compose resolve this file, but start no container.
name: rivulet

x-signal: &signal
  build:
    # The package that this folder is in. A clone sets both variables, to build from its sources.
    context: ${RIVULET_BUILD_CONTEXT:-..}
    dockerfile: ${RIVULET_DOCKERFILE:-deploy/Dockerfile}
  image: rivulet-signal
  restart: unless-stopped
  environment:
    RIVULET_SIGNAL_ALLOW_ORIGINS: https://www.example
    # Your video's public URL, and where the servers read the same files to hash them.
    RIVULET_SIGNAL_ORIGIN_MAP: https://cdn.example/video/=/srv/video
    # Caddy, and any CDN or load balancer in the Caddyfile. Caddy drops X-Forwarded-For from other sources, and only Caddy
    # reaches these servers.
    RIVULET_SIGNAL_TRUST_PROXY: "2"
    RIVULET_SIGNAL_REDIS_URL: redis://redis:6379
    RIVULET_SIGNAL_TOKEN_SECRET_FILE: /run/secrets/token-secret
    RIVULET_SIGNAL_TURN_URLS: turn:turn.example:3478?transport=udp turn:turn.example:3478?transport=tcp
    RIVULET_SIGNAL_TURN_SECRET_FILE: /run/secrets/turn-secret
    RIVULET_SIGNAL_METRICS_TOKEN_FILE: /run/secrets/metrics-token
    # Both servers sign hashes with this key, and accept each other's tickets for live streams by it.
    RIVULET_SIGNAL_MANIFEST_KEY_FILE: /run/secrets/manifest-key
    RIVULET_SIGNAL_POLICY_FILE: /etc/rivulet/policy.json
    RIVULET_SIGNAL_DRAIN_MS: "10000"
  secrets: [turn-secret, token-secret, metrics-token, manifest-key]
  depends_on: [redis]
  # Docker's default of 10 s leaves draining no margin.
  stop_grace_period: 30s
  read_only: true
  volumes:
    - ${VIDEO_DIR:-/srv/video}:/srv/video:ro
    # The manifest service keeps the hashes of what it has downloaded here.
    - hashes:/home/node
    # The folder, because a mounted file does not follow an editor's rename.
    - ./policy:/etc/rivulet:ro
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits:
    nofile: 65536

services:
  # Caddy does not proxy UDP, so each server publishes its own STUN ports.
  signal-1:
    <<: *signal
    command: ["--stun-port", "3480", "--stun-alt-port", "3482"]
    ports: ["3480:3480/udp", "3482:3482/udp"]
  signal-2:
    <<: *signal
    command: ["--stun-port", "3481", "--stun-alt-port", "3483"]
    ports: ["3481:3481/udp", "3483:3483/udp"]

  redis:
    image: redis:7-alpine
    restart: unless-stopped
    # No persistence: Redis is only used for pub/sub.
    command: ["redis-server", "--save", "", "--appendonly", "no", "--maxmemory", "256mb"]

  coturn:
    image: coturn/coturn:4.6
    restart: unless-stopped
    # Each relayed stream has a port of its own: too many to publish one by one.
    network_mode: host
    entrypoint: ["sh", "-c"]
    command:
      - |
        umask 077
        cp /etc/coturn/rivulet.conf /tmp/turnserver.conf
        echo "static-auth-secret=$$(cat /run/secrets/turn-secret)" >> /tmp/turnserver.conf
        exec turnserver -c /tmp/turnserver.conf
    volumes: ["./turnserver.conf:/etc/coturn/rivulet.conf:ro"]
    secrets: [turn-secret]
    # One file descriptor per relay port.
    ulimits:
      nofile: 65536

  caddy:
    image: caddy:2
    restart: unless-stopped
    ports: ["80:80", "443:443"]
    volumes:
      - ./Caddyfile:/etc/caddy/Caddyfile:ro
      - caddy-data:/data
    depends_on: [signal-1, signal-2]

networks:
  # Without IPv6 in the container network, all IPv6 visitors would reach Caddy from one address.
  # Before Docker 27, this needs "experimental": true and "ip6tables": true in /etc/docker/daemon.json.
  default:
    enable_ipv6: true
    ipam:
      config:
        - subnet: fd5a:7c1e:9b30::/64

secrets:
  turn-secret:
    file: ./secrets/turn-secret
  token-secret:
    file: ./secrets/token-secret
  metrics-token:
    file: ./secrets/metrics-token
  manifest-key:
    file: ./secrets/manifest-key

volumes:
  caddy-data:
  hashes:
