import { DEFAULTS } from "./assemble.ts";

/** The flags that the guides use, on two screens of 80 by 24 characters. The reference is generated from `options.ts`. */
export const HELP = `Usage: rivulet-signal [options]

Listening:
  -p, --port N               TCP port (${DEFAULTS.port})
  --host ADDRESS             address to listen on (${DEFAULTS.host}); :: for all
  --trust-proxy LIST         trust X-Forwarded-For from these, such as loopback
  --tls-cert FILE            certificate, if there is no proxy; with --tls-key
  More: --base-path --region-header --heartbeat-ms --keep-alive-ms

Access control:
  --allow-origin URL         allowed page origin; unset: any page
  --token-secret-file FILE   require access tokens (JWT) with this secret
  --token-jwks FILE|URL      require access tokens signed with these keys
  More: --token-secret --token-audience --token-issuer --token-require-titles

STUN and TURN:
  --stun-port PORT           UDP port of the built-in STUN server, usually 3478
  --turn-urls LIST           TURN servers for clients, with --turn-secret-file
  More: --stun-alt-port --stun-listen --stun-urls --turn-secret --turn-ttl-ms
    --turn-without-tokens

Manifest service, which hashes video segments:
  --origin-map URL=DIR       read a URL prefix from a folder, another URL or S3
  --origins LIST             origins that the service may fetch from
  More: --manifest-allow-private --manifest-bytes-per-hour --manifest-exclude
    --manifest-credentials --manifest-credentials-file --manifest-ignore-path
    --manifest-ignore-query --manifest-key-file --manifest-require-token
    --manifest-share-private --manifest-store

Operation:
  --metrics-token-file FILE  bearer token for /metrics and the status page
  --policy-file FILE         JSON that turns peers off or down for each site
  --site-groups-file FILE    JSON with the networks of offices and VPNs
  --redis-url-file FILE      URL of the Redis that joins several processes
  --log-level LEVEL          debug, info, warn, error or silent (${DEFAULTS.logLevel})
  More: --max-connections --max-rooms --max-members --max-message-bytes
    --max-buffered-bytes --min-address-group --report-ms --drain-ms
    --close-timeout-ms --metrics-token --redis-url --redis-sentinel-url
    --redis-prefix

  -c, --config FILE          JSON with camelCase option names
  --print-config             print every option with its value, and exit
  -V, --version              print the version
  -h, --help                 print this help

Separate list values with commas. Each option also has an environment variable,
such as RIVULET_SIGNAL_PORT. All flags, with their defaults, are described in
docs/reference/server.md in Rivulet's repository.`;
