groups:
  - name: rivulet-signal
    rules:
      - alert: RivuletSignalDown
        expr: up{job="rivulet-signal"} == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} is down."

      - alert: RivuletSignalNearlyFull
        expr: sum by (instance) (rivulet_connections) / on (instance) rivulet_connections_max > 0.85
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} has few connections left: raise maxConnections, or start another process."

      - alert: RivuletSignalFailsInside
        expr: increase(rivulet_refusals_total{code="internal"}[10m]) > 0
        annotations:
          summary: "{{ $labels.instance }} failed to handle messages; its log has the stack traces."

      # Ignores low rates: on a quiet site, messages to viewers who have just left would trigger it.
      - alert: RivuletSignalRefusesMuch
        expr: |
          sum by (instance) (rate(rivulet_refusals_total[5m])) > 1
          and sum by (instance) (rate(rivulet_refusals_total[5m]))
            / on (instance) sum by (instance) (rate(rivulet_messages_received_total[5m])) > 0.2
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} refuses a fifth of its messages: an attack, or an incompatible client."

      - alert: RivuletSignalBackplaneDown
        expr: rivulet_cluster_up == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} cannot reach Redis: its clients find only peers on the same process."

      - alert: RivuletSignalCutsReaders
        expr: rate(rivulet_connections_cut_total{reason="slow-reader"}[5m]) > 1
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} is disconnecting slow clients."

      - alert: RivuletSignalPolicyInvalid
        expr: rivulet_policy_file_valid == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} cannot use its policy file, and keeps the previous policy: see its log."

      - alert: RivuletSignalLags
        expr: nodejs_eventloop_lag_p99_seconds{job="rivulet-signal"} > 0.25
        for: 5m
        annotations:
          summary: "{{ $labels.instance }} has saturated its CPU: add a process."

      # Rivulet peers also respond when they decline an offer (step `other`). WebTorrent peers ignore offers from peers that
      # they know from another tracker, so they are excluded.
      - alert: RivuletSignalAnswersMissing
        expr: |
          sum(rate(rivulet_introductions_total{path="rivulet",step=~"answer|other"}[15m]))
            / sum(rate(rivulet_introductions_total{path="rivulet",step="offer"}[15m])) < 0.5
          and sum(increase(rivulet_introductions_total{path="rivulet",step="offer"}[15m])) > 100
        for: 15m
        annotations:
          summary: "Few SDP offers get a response: pages hang, or a site release broke them."

      # Only causes that the operator can fix without a TURN server.
      - alert: RivuletSignalStunMissing
        expr: |
          sum(increase(rivulet_peers_unreachable_total{cause=~"no-stun|stun-unreachable"}[15m])) > 10
          and sum(increase(rivulet_peers_unreachable_total{cause=~"no-stun|stun-unreachable"}[15m]))
            / sum(increase(rivulet_connections_closed_total[15m])) > 0.05
        for: 15m
        annotations:
          summary: "Pages reach no peers for lack of STUN: set --stun-port, and open that UDP port."
