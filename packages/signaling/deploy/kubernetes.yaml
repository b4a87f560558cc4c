# Two signaling servers behind an ingress. Tests submit this file to a real API server, but start no pod.
# Enter your image, host names, TLS secret and the volume claim of your video below, then:
#   openssl genpkey -algorithm ed25519 -out manifest-key && openssl rand -hex 32 > metrics-token
#   echo redis://redis.example > redis-url
#   kubectl create secret generic rivulet-signal --from-file=manifest-key --from-file=metrics-token --from-file=redis-url
#   kubectl apply -f kubernetes.yaml
# `kubectl edit configmap rivulet-policy` then turns peers off, or on for a share of your viewers. Pods see that in about a minute.
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: rivulet-signal }
spec:
  serviceName: rivulet-signal
  replicas: 2
  selector: { matchLabels: { app: rivulet-signal } }
  template:
    metadata: { labels: { app: rivulet-signal } }
    spec:
      # Otherwise a service named rivulet-signal sets variables that begin like the server's own.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      # The image's user, who must be able to write to the volume.
      securityContext:
        { runAsUser: 1000, fsGroup: 1000, runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      containers:
        - name: signal
          image: registry.example/rivulet-signal
          env:
            - { name: RIVULET_SIGNAL_ALLOW_ORIGINS, value: "https://www.example" }
            # Your video's public URL, and where the servers read the same files to hash them. For a bucket, write
            # s3://BUCKET/PATH after the =, add the AWS_ variables, and remove the volume `video`.
            - { name: RIVULET_SIGNAL_ORIGIN_MAP, value: "https://cdn.example/video/=/srv/video" }
            - { name: RIVULET_SIGNAL_POLICY_FILE, value: /etc/rivulet-policy/policy.json }
            - { name: RIVULET_SIGNAL_TRUST_PROXY, value: private }
            - { name: RIVULET_SIGNAL_STUN_PORT, value: "3478" }
            # A name for the address of the service rivulet-stun.
            - { name: RIVULET_SIGNAL_STUN_URLS, value: "stun:stun.example:3478" }
            - { name: RIVULET_SIGNAL_REDIS_URL_FILE, value: /etc/rivulet/redis-url }
            - { name: RIVULET_SIGNAL_MANIFEST_KEY_FILE, value: /etc/rivulet/manifest-key }
            - { name: RIVULET_SIGNAL_METRICS_TOKEN_FILE, value: /etc/rivulet/metrics-token }
          ports: [{ containerPort: 8787 }, { containerPort: 3478, protocol: UDP }]
          volumeMounts:
            - { name: secrets, mountPath: /etc/rivulet, readOnly: true }
            # The folder, because a subPath does not follow changes.
            - { name: policy, mountPath: /etc/rivulet-policy, readOnly: true }
            - { name: video, mountPath: /srv/video, readOnly: true }
            - { name: hashes, mountPath: /home/node }
          securityContext:
            { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
          readinessProbe: { httpGet: { path: /readyz, port: 8787 }, periodSeconds: 2, failureThreshold: 1 }
          livenessProbe: { httpGet: { path: /healthz, port: 8787 } }
          # New clients are still routed to a pod for a moment after it was told to stop.
          lifecycle: { preStop: { exec: { command: [sleep, "5"] } } }
      volumes:
        - { name: secrets, secret: { secretName: rivulet-signal } }
        - { name: policy, configMap: { name: rivulet-policy } }
        - { name: video, persistentVolumeClaim: { claimName: video, readOnly: true } }
  volumeClaimTemplates:
    - metadata: { name: hashes }
      spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: rivulet-policy }
data:
  policy.json: |
    { "*": { "mode": "on" } }
---
apiVersion: v1
kind: Service
metadata: { name: rivulet-signal }
spec:
  selector: { app: rivulet-signal }
  ports: [{ port: 8787 }]
---
# Each process numbers a live stream differently, so one pod serves all manifests and segment lists. While it restarts,
# segments without a known hash come from the origin. With only an origin map, remove the ingress's /segments path to use all pods.
apiVersion: v1
kind: Service
metadata: { name: rivulet-manifests }
spec:
  selector: { statefulset.kubernetes.io/pod-name: rivulet-signal-0 }
  ports: [{ port: 8787 }]
---
# An ingress carries no UDP.
apiVersion: v1
kind: Service
metadata: { name: rivulet-stun }
spec:
  type: LoadBalancer
  # Preserves visitors' addresses. The ingress controller's own service needs this too.
  externalTrafficPolicy: Local
  selector: { app: rivulet-signal }
  ports: [{ port: 3478, protocol: UDP }]
---
# Set the controller's timeouts, URL length and log format as in docs/server.md#tls-and-proxies.
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: rivulet-signal }
spec:
  tls: [{ hosts: [signal.example], secretName: signal-example-tls }]
  rules:
    - host: signal.example
      http:
        paths:
          - {
              path: /manifest,
              pathType: Prefix,
              backend: { service: { name: rivulet-manifests, port: { number: 8787 } } },
            }
          - {
              path: /segments,
              pathType: Prefix,
              backend: { service: { name: rivulet-manifests, port: { number: 8787 } } },
            }
          - {
              path: /,
              pathType: Prefix,
              backend: { service: { name: rivulet-signal, port: { number: 8787 } } },
            }
