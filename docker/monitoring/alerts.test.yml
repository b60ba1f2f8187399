# promtool test rules docker/monitoring/alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: a cluster that is well
    interval: 15s
    input_series:
      - { series: 'up{job="seaworthy",instance="n1"}', values: '1x100' }
      - { series: 'up{job="seaworthy",instance="n2"}', values: '1x100' }
      - { series: 'up{job="seaworthy",instance="n3"}', values: '1x100' }
      - { series: 'seaworthy_raft_has_leader{job="seaworthy",instance="n1"}', values: '1x100' }
      - { series: 'seaworthy_raft_has_leader{job="seaworthy",instance="n2"}', values: '1x100' }
      - { series: 'seaworthy_raft_has_leader{job="seaworthy",instance="n3"}', values: '1x100' }
    alert_rule_test:
      - { eval_time: 10m, alertname: SeaworthyNoLeader, exp_alerts: [] }
      - { eval_time: 10m, alertname: SeaworthyNodeDown, exp_alerts: [] }
      - { eval_time: 10m, alertname: SeaworthyOneFailureFromOutage, exp_alerts: [] }
      - { eval_time: 10m, alertname: SeaworthyArchiveBehind, exp_alerts: [] }

  - name: one node is down
    interval: 15s
    input_series:
      - { series: 'up{job="seaworthy",instance="n1"}', values: '1x100' }
      - { series: 'up{job="seaworthy",instance="n2"}', values: '1x100' }
      - { series: 'up{job="seaworthy",instance="n3"}', values: '0x100' }
      - { series: 'seaworthy_raft_has_leader{job="seaworthy",instance="n1"}', values: '1x100' }
      - { series: 'seaworthy_raft_has_leader{job="seaworthy",instance="n2"}', values: '1x100' }
    alert_rule_test:
      - eval_time: 10m
        alertname: SeaworthyOneFailureFromOutage
        exp_alerts:
          - exp_labels: { severity: warning, job: seaworthy }
            exp_annotations:
              summary: The cluster does not survive the loss of another node
              description: Bring back the node that is down, or replace it.
      - { eval_time: 10m, alertname: SeaworthyNoLeader, exp_alerts: [] }

  - name: two nodes are down
    interval: 15s
    input_series:
      - { series: 'up{job="seaworthy",instance="n1"}', values: '1x100' }
      - { series: 'seaworthy_raft_has_leader{job="seaworthy",instance="n1"}', values: '0x100' }
      - { series: 'seaworthy_raft_last_index{job="seaworthy",instance="n1"}', values: '500000x100' }
      - { series: 'seaworthy_raft_match_index{job="seaworthy",instance="n1",peer="n2"}', values: '1x100' }
    alert_rule_test:
      - eval_time: 10m
        alertname: SeaworthyNoLeader
        exp_alerts:
          - exp_labels: { severity: critical, job: seaworthy }
            exp_annotations:
              summary: No node knows a leader, so nothing can be written
              description: Start the nodes that are down, and look whether the others reach them. Run `seaworthy doctor`.
      - eval_time: 15m
        alertname: SeaworthyFollowerFarBehind
        exp_alerts:
          - exp_labels: { severity: warning, job: seaworthy, peer: n2 }
            exp_annotations:
              summary: n2 is 499999 entries behind the leader
              description: Look at its disk, its processor and the network in between.

  - name: a member holds different data
    interval: 15s
    input_series:
      - { series: 'seaworthy_diverged_members{job="seaworthy",instance="n1"}', values: '0x10 1x10' }
    alert_rule_test:
      - { eval_time: 2m, alertname: SeaworthyMembersDiverged, exp_alerts: [] }
      - eval_time: 4m
        alertname: SeaworthyMembersDiverged
        exp_alerts:
          - exp_labels: { severity: critical, job: seaworthy }
            exp_annotations:
              summary: The members hold different data
              description: Run `seaworthy doctor`, which names the member that differs and says how to replace it.

  - name: the archiver stops for ten minutes
    interval: 1m
    input_series:
      - { series: 'seaworthy_archive_lag_seconds{job="seaworthy",instance="n1"}', values: '1x4 61+60x9 1x5' }
      - { series: 'seaworthy_archive_lag_seconds{job="seaworthy",instance="n2"}', values: '1x4 61+60x9 1x5' }
    alert_rule_test:
      - { eval_time: 9m, alertname: SeaworthyArchiveBehind, exp_alerts: [] }
      - eval_time: 11m
        alertname: SeaworthyArchiveBehind
        exp_alerts: &archive-behind
          - exp_labels: { severity: warning, job: seaworthy }
            exp_annotations:
              summary: The archive is behind, so a restore would lack the latest writes
              description: Check that the archiver runs, and that it reaches the cluster and the archive. Its log says what fails.
      - { eval_time: 16m, alertname: SeaworthyArchiveBehind, exp_alerts: [] }

  - name: the archive is current, but one node is cut off and another is down
    interval: 1m
    input_series:
      - { series: 'seaworthy_archive_lag_seconds{job="seaworthy",instance="n1"}', values: '1x20' }
      - { series: 'seaworthy_archive_lag_seconds{job="seaworthy",instance="n2"}', values: '1+60x20' }
      - { series: 'seaworthy_archive_lag_seconds{job="seaworthy",instance="n3"}', values: '1 stale' }
    alert_rule_test:
      - { eval_time: 15m, alertname: SeaworthyArchiveBehind, exp_alerts: [] }

  - name: all nodes restart while the archiver is dead
    interval: 1m
    input_series:
      - { series: 'seaworthy_archive_lag_seconds{job="seaworthy",instance="n1"}', values: '1+60x9 stale' }
      - { series: 'seaworthy_archive_lag_seconds{job="seaworthy",instance="n2"}', values: '1+60x10 stale' }
    alert_rule_test:
      - { eval_time: 9m, alertname: SeaworthyArchiveBehind, exp_alerts: *archive-behind }
      - { eval_time: 12m, alertname: SeaworthyArchiveBehind, exp_alerts: *archive-behind }
      - { eval_time: 2h, alertname: SeaworthyArchiveBehind, exp_alerts: *archive-behind }

  - name: all nodes restart, and the archiver returns
    interval: 1m
    input_series:
      - {
          series: 'seaworthy_archive_lag_seconds{job="seaworthy",instance="n1"}',
          values: '1x4 stale _x2 1x10',
        }
    alert_rule_test:
      - { eval_time: 7m, alertname: SeaworthyArchiveBehind, exp_alerts: [] }
      - { eval_time: 12m, alertname: SeaworthyArchiveBehind, exp_alerts: [] }
