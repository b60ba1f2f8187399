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
