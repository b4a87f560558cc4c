# On the host's network nginx sees the visitors' addresses, and coturn has a port for each relay.
x-service: &service
  network_mode: host
  restart: unless-stopped
  depends_on: { setup: { condition: service_completed_successfully } }
  ulimits: { nofile: 65536 }

services:
  setup: # Makes a TURN secret and a certificate, unless they are there.
    image: nginx:stable # It has openssl.
    environment: { DOMAIN: "${DOMAIN:-localhost}", TURN_SECRET: "${TURN_SECRET:-}" }
    volumes: ["turn:/run/turn", "./tls:/run/tls"]
    entrypoint: [sh, -ec]
    command:
      - |
        [ -z "$$TURN_SECRET" ] || printenv TURN_SECRET > /run/turn/secret
        [ -s /run/turn/secret ] || openssl rand -hex 32 > /run/turn/secret
        cd /run/tls
        [ -e fullchain.pem ] || [ -e privkey.pem ] || openssl req -x509 -newkey rsa:2048 -nodes -days 365 \
          -subj "/CN=$$DOMAIN" -addext "subjectAltName=DNS:$$DOMAIN" -keyout privkey.pem -out fullchain.pem

  signal:
    <<: *service
    build: { context: ../.., dockerfile: packages/signaling/deploy/Dockerfile }
    environment:
      RIVULET_SIGNAL_HOST: 127.0.0.1
      RIVULET_SIGNAL_TRUST_PROXY: loopback
      RIVULET_SIGNAL_ALLOW_ORIGINS: ${SITE:-http://localhost:8080}
      RIVULET_SIGNAL_ORIGIN_MAP: ${VIDEO_URL:-http://localhost:8080/video/}=/srv/video
      RIVULET_SIGNAL_POLICY_FILE: /etc/rivulet/policy.json
      RIVULET_SIGNAL_TOKEN_SECRET: ${TOKEN_SECRET:-}
      RIVULET_SIGNAL_STUN_URLS: stun:${DOMAIN:-localhost}:3478
      RIVULET_SIGNAL_STUN_ALT_PORT: ${STUN_ALT_PORT:-}
      RIVULET_SIGNAL_TURN_URLS: turn:${DOMAIN:-localhost}:3478
      RIVULET_SIGNAL_TURN_SECRET_FILE: /run/turn/secret
      RIVULET_SIGNAL_TURN_WITHOUT_TOKENS: ${TURN_WITHOUT_TOKENS:-}
    volumes:
      - turn:/run/turn:ro
      - ${VIDEO_DIR:-./video}:/srv/video:ro
      - ../../packages/signaling/deploy/policy:/etc/rivulet:ro

  nginx:
    <<: *service
    image: nginx:stable
    volumes:
      - ../../packages/signaling/deploy/nginx.conf:/etc/nginx/conf.d/default.conf:ro
      - ./tls:/etc/letsencrypt/live/signal.example:ro

  coturn:
    <<: *service
    image: coturn/coturn:4.6
    environment: { EXTERNAL_IP: "${EXTERNAL_IP:-}" }
    volumes:
      ["turn:/run/turn:ro", "../../packages/signaling/deploy/turnserver.conf:/etc/coturn/rivulet.conf:ro"]
    entrypoint: [sh, -ec]
    command:
      - |
        umask 077
        sed s/^/static-auth-secret=/ /run/turn/secret | cat /etc/coturn/rivulet.conf - > /tmp/turnserver.conf
        exec turnserver -c /tmp/turnserver.conf $${EXTERNAL_IP:+--external-ip=$$EXTERNAL_IP}

volumes:
  turn:
