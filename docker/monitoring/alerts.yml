groups:
  - name: seaworthy
    rules:
      - alert: SeaworthyNoLeader
        expr: max by (job) (seaworthy_raft_has_leader) == 0 or absent(seaworthy_raft_has_leader{job="seaworthy"})
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: No node knows a leader, so nothing can be written
          description: Start the nodes that are down, and look whether the others reach them. Run `seaworthy doctor`.
      - alert: SeaworthyNodeDown
        expr: up{job="seaworthy"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not answer'
          description: Start it again; it catches up by itself. If it is gone for good, replace it with `seaworthy member replace`.
      - alert: SeaworthyOneFailureFromOutage
        expr: |
          count by (job) (seaworthy_raft_has_leader == 1)
            <= floor(count by (job) (up{job="seaworthy"}) / 2) + 1
            and count by (job) (up{job="seaworthy"}) > 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The cluster does not survive the loss of another node
          description: Bring back the node that is down, or replace it.
      - alert: SeaworthyLeaderChangesOften
        expr: max by (job) (increase(seaworthy_raft_leader_changes_total[15m])) > 3
        labels: { severity: warning }
        annotations:
          summary: The leader changed {{ $value | printf "%.0f" }} times in 15 minutes
          description: Look for slow disks, busy machines and lost packets. Run `seaworthy doctor`.
      - alert: SeaworthyCondition
        expr: seaworthy_condition == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} needs attention: {{ $labels.name }}'
          description: Its log and `/readyz?verbose` say what was seen and what to do.
      - alert: SeaworthyFollowerFarBehind
        expr: |
          max by (job, peer) (seaworthy_raft_last_index - on (instance, job) group_right seaworthy_raft_match_index) > 100000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.peer }} is {{ $value | printf "%.0f" }} entries behind the leader'
          description: Look at its disk, its processor and the network in between.
      - alert: SeaworthyDataDamaged
        expr: increase(seaworthy_scrub_damages_total[1h]) > 0 or seaworthy_raft_has_lost_entries == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} found damaged files'
          description: It repairs them from the other nodes. Check the disk, as more may follow.
      - alert: SeaworthyMembersDiverged
        expr: max by (job) (seaworthy_diverged_members) > 0
        labels: { severity: critical }
        annotations:
          summary: The members hold different data
          description: Run `seaworthy doctor`, which names the member that differs and says how to replace it.
      - alert: SeaworthyCertificateExpires
        expr: seaworthy_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.instance }} for {{ $labels.use }} expires in {{ $value | humanizeDuration }}
          description: Replace the files in --tls-dir, for example with `seaworthy-server certs`. The server reads them by itself.
      - alert: SeaworthyRefusesWork
        expr: sum by (job, instance, code) (rate(seaworthy_refusals_total{code=~"busy|quota_exceeded|internal"}[5m])) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} refuses {{ $value | printf "%.0f" }} requests per second: {{ $labels.code }}'
          description: busy means too much load, quota_exceeded that the store is full.
      - alert: SeaworthyStoreNearlyFull
        expr: max by (job) (seaworthy_quota_used_bytes / (seaworthy_quota_bytes > 0)) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The store uses {{ $value | humanizePercentage }} of its quota
          description: At 100 %, writes that add data are refused. Delete keys, give every member more memory, or raise --max-store-bytes.
      - alert: SeaworthyArchiveBehind
        # The smallest lag counts, because a node that is cut off misses the archiver's reports. A node forgets the
        # archiver when it restarts, so the second line finds an archiver that no node has heard from since then.
        expr: |
          min by (job) (seaworthy_archive_lag_seconds) > 60
            or (group by (job) (last_over_time(seaworthy_archive_lag_seconds[1d])) unless on (job) seaworthy_archive_lag_seconds)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The archive is behind, so a restore would lack the latest writes
          description: Check that the archiver runs, and that it reaches the cluster and the archive. Its log says what fails.
