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

      - alert: RivuletSignalSiteGroupsInvalid
        expr: rivulet_site_groups_file_valid == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} cannot use its site group file, and will not start again with it: see its log."

      - alert: RivuletSignalCredentialsInvalid
        expr: rivulet_credentials_file_valid == 0
        for: 1m
        annotations:
          summary: "{{ $labels.instance }} cannot use its credentials file, and will not start again with it: see its log."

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

  - name: rivulet-manifests
    rules:
      - alert: RivuletManifestRequestsFail
        expr: |
          increase(rivulet_manifest_failures_total[15m]) > 100
          and rate(rivulet_manifest_failures_total[15m])
            / (rate(rivulet_manifest_requests_total[15m]) + rate(rivulet_manifest_segment_requests_total[15m])) > 0.2
        for: 15m
        annotations:
          summary: "{{ $labels.instance }} fails a fifth of its manifest and segment list requests: see the status page."

      - alert: RivuletManifestStoreFails
        expr: increase(rivulet_manifest_store_errors_total[15m]) > 0
        annotations:
          summary: "{{ $labels.instance }} cannot store hashes: check the space and permissions of --manifest-store."

      # Only segment lists count their savings. For /manifest, those in pages' reports stand in.
      - alert: RivuletManifestCostsMore
        expr: |
          sum(increase(rivulet_manifest_origin_bytes_total[1h])) - 1e9
            > sum(increase(rivulet_manifest_saved_bytes_total[1h]))
          unless sum(increase(rivulet_audience_delivered_bytes_total{source="peers"}[1h]))
            > sum(increase(rivulet_manifest_origin_bytes_total[1h])) - 1e9
        for: 15m
        annotations:
          summary: "The manifest service fetches over 1 GB an hour more than peers save: use --origin-map or a prepared manifest."

  # From pages' reports, which clients can forge: let these notify a person, and never change a policy automatically.
  - name: rivulet-audience
    rules:
      - record: site_group:watched_seconds:rate30m
        expr: |
          sum by (site, group) (rate(rivulet_audience_played_seconds_total[30m]))
            + sum by (site, group) (rate(rivulet_audience_stalled_seconds_total[30m]))

      # Only for groups with 20 viewers on average: with fewer, one bad connection decides.
      - record: site_group:rebuffering:ratio30m
        expr: |
          sum by (site, group) (rate(rivulet_audience_stalled_seconds_total[30m]))
            / (site_group:watched_seconds:rate30m >= 20)

      - alert: RivuletPeersHarmPlayback
        expr: |
          site_group:rebuffering:ratio30m{group="treatment"}
            > on (site) 1.5 * site_group:rebuffering:ratio30m{group="control"} + 0.01
        for: 10m
        annotations:
          summary: "{{ $labels.site }} rebuffers more with peers than without: see the status page, and restrict its policy."

      - alert: RivuletRebuffersMuch
        expr: site_group:rebuffering:ratio30m{group=~"peers|treatment"} > 0.05
        for: 10m
        annotations:
          summary: "Viewers of {{ $labels.site }} spend over 5 % of their time rebuffering; a control group shows whether peers cause it."

      - alert: RivuletDialsFail
        expr: |
          sum by (site) (rate(rivulet_audience_dials_opened_total[15m]))
            / sum by (site) (rate(rivulet_audience_dials_total[15m])) < 0.25
          and sum by (site) (increase(rivulet_audience_dials_total[15m])) > 200
        for: 15m
        annotations:
          summary: "Most connections between visitors of {{ $labels.site }} fail: check STUN and TURN with rivulet check."

      # Only the reason that a deployment causes. Low offload alone is normal for a small or scattered audience.
      - alert: RivuletContentNotListed
        expr: |
          sum by (site) (rate(rivulet_audience_origin_bytes_total{reason="not-listed"}[15m]))
            / sum by (site) (rate(rivulet_audience_delivered_bytes_total[15m])) > 0.5
          and sum by (site) (rivulet_audience_viewers) >= 20
        for: 15m
        annotations:
          summary: "Most bytes of {{ $labels.site }} are in no manifest: update it, or check the manifest service."

      - alert: RivuletReportsRefused
        expr: |
          sum(rate(rivulet_reports_total{result!="accepted"}[15m])) > 0.1
          and sum(rate(rivulet_reports_total{result!="accepted"}[15m])) / sum(rate(rivulet_reports_total[15m])) > 0.1
        for: 15m
        annotations:
          summary: "A tenth of all reports is refused: somebody forges them, or many viewers share an address."
