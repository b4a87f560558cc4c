# The signaling server as an image. Tests run these steps in plain folders, but start no container.
# In the unpacked package, or at the root of a clone:
#   docker build -f deploy/Dockerfile -t rivulet-signal .
#   docker build -f packages/signaling/deploy/Dockerfile -t rivulet-signal .
# Visitors behind NAT need its STUN server, on a UDP port that is published under the same number:
#   docker run -p 127.0.0.1:8787:8787 -p 0.0.0.0:3478:3478/udp -e RIVULET_SIGNAL_STUN_PORT=3478 rivulet-signal
# That is IPv4 only: on Docker's default bridge, STUN would tell IPv6 visitors the gateway's address. --network host serves both.
# The manifest service keeps its hashes below /home/node. With -v rivulet-hashes:/home/node they outlive the container.
FROM node:26-slim AS build
WORKDIR /src
COPY . .
# A clone has to build the package first, and has a lock file for the versions of its dependencies.
RUN if [ -d packages ]; \
  then node scripts/prepare.ts && cp -R packages/signaling ../package && cp package-lock.json ../package; \
  else cp -R . ../package; fi
WORKDIR /package
RUN npm install --omit=dev --omit=optional --ignore-scripts --no-audit --no-fund

FROM node:26-slim
ENV NODE_ENV=production
# 127.0.0.1 is not reachable from outside the container.
ENV RIVULET_SIGNAL_HOST=0.0.0.0
# Draining must end before Docker's SIGKILL, 10 s after SIGTERM. Raise this together with the stop timeout.
ENV RIVULET_SIGNAL_DRAIN_MS=6000
WORKDIR /app
COPY --from=build /package/node_modules node_modules
COPY --from=build /package/package.json packages/signaling/package.json
COPY --from=build /package/LICENSE packages/signaling/LICENSE
COPY --from=build /package/dist packages/signaling/dist
COPY --from=build /package/deploy/healthcheck.mjs healthcheck.mjs
USER node
EXPOSE 8787 3478/udp
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=30s --timeout=5s --start-period=10s --retries=3 CMD ["node", "/app/healthcheck.mjs"]
ENTRYPOINT ["node", "/app/packages/signaling/dist/cli.js"]
