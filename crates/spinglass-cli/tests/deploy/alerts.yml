# Tests each alert of deploy/alerts.yml with series that raise it, and with one healthy agent:
#   promtool test rules crates/spinglass-cli/tests/deploy/alerts.yml
rule_files: [../../../../deploy/alerts.yml]
evaluation_interval: 30s
tests:
  - interval: 30s
    input_series:
      - {series: 'up{job="spinglass", instance="well"}', values: '1x60'}
      - {series: 'up{job="spinglass", instance="ill"}', values: '0x60'}
      - {series: 'spinglass_alarms{job="spinglass", instance="ill", kind="clock"}', values: '1x60'}
      - {series: 'spinglass_alarms{job="spinglass", instance="ill", kind="handler"}', values: '1x60'}
      - {series: 'spinglass_losses{job="spinglass", instance="ill", kind="handler"}', values: '1x60'}
      - {series: 'spinglass_members{job="spinglass", instance="well"}', values: '40x60'}
      - {series: 'spinglass_members{job="spinglass", instance="ill"}', values: '1x60'}
      - {series: 'spinglass_packets_lost_total{job="spinglass", instance="well"}', values: '7x60'}
      - {series: 'spinglass_packets_lost_total{job="spinglass", instance="ill"}', values: '0+1x60'}
      - {series: 'spinglass_messages_lagged_total{job="spinglass", instance="ill"}', values: '0+9x60'}
      - {series: 'spinglass_rejected_total{job="spinglass", instance="ill", reason="unsealed"}', values: '0+60x60'}
      - {series: 'spinglass_rejected_total{job="spinglass", instance="well", reason="replayed"}', values: '0+60x60'}
      - {series: 'spinglass_members_quarantined_total{job="spinglass", instance="ill"}', values: '0x55 1x5'}
      - {series: 'spinglass_table_over_budget_total{job="spinglass", instance="ill"}', values: '0+30x60'}
      - {series: 'spinglass_journal_bytes{instance="well", level="sound"}', values: '9x60'}
      - {series: 'spinglass_journal_bytes{instance="well", level="down"}', values: '9x60'}
      - {series: 'spinglass_journal_has_quorum{instance="well", level="sound"}', values: '1x60'}
      - {series: 'spinglass_journal_holders{instance="well", level="single"}', values: '1x60'}
      - {series: 'spinglass_journal_tolerated_failures{instance="well", level="single"}', values: '0x60'}
      - {series: 'spinglass_journal_holders{instance="ill", level="sales"}', values: '3x60'}
      - {series: 'spinglass_journal_tolerated_failures{instance="ill", level="sales"}', values: '0x60'}
      - {series: 'spinglass_journal_reader_dropped{instance="ill", level="sales", reader="ledger"}', values: '5x60'}
      - {series: 'spinglass_journal_reader_dropped{instance="ill", level="sales", reader="quick"}', values: '0x60'}
      - {series: 'spinglass_queue_oldest_job_seconds{instance="ill", group="billing"}', values: '0+60x60'}
      - {series: 'spinglass_queue_oldest_job_seconds{instance="well", group="mail"}', values: '30x60'}
    alert_rule_test:
      - eval_time: 29m
        alertname: SpinglassJobsWait
        exp_alerts:
          - exp_labels: {severity: warning, group: billing}
            exp_annotations:
              summary: "A job of the queue group billing is over 15 minutes old"
              description: "Start or add workers. `spinglass queues` shows the backlog."
      - eval_time: 29m
        alertname: SpinglassJournalDown
        exp_alerts:
          - exp_labels: {severity: critical, level: down}
            exp_annotations:
              summary: "The journal down has no quorum"
              description: "Receipts and readers wait. `spinglass journal` shows its holders."
      - eval_time: 29m
        alertname: SpinglassJournalAtRisk
        exp_alerts:
          - exp_labels: {severity: warning, instance: ill, level: sales}
            exp_annotations:
              summary: "The journal sales tolerates no further failure"
              description: "Start its missing holder, or add a machine that can take its place."
      - eval_time: 29m
        alertname: SpinglassJournalReaderLost
        exp_alerts:
          - exp_labels: {severity: warning, instance: ill, level: sales, reader: ledger}
            exp_annotations:
              summary: "The journal sales has dropped messages that ledger has not read"
              description: "Start that reader, or remove its name with `spinglass journal forget`."
      - eval_time: 29m
        alertname: SpinglassAgentDown
        exp_alerts:
          - exp_labels: {severity: critical, job: spinglass, instance: ill}
            exp_annotations:
              summary: "The agent at ill does not answer"
              description: "Look at its log, and run `spinglass doctor` there."
      - eval_time: 29m
        alertname: SpinglassAlarm
        exp_alerts:
          - exp_labels: {severity: warning, job: spinglass, instance: ill, kind: clock}
            exp_annotations:
              summary: "ill has a trouble of the kind clock"
              description: "`spinglass doctor` there says what it is and what to do, and so does its /v1/alarms."
      - eval_time: 0m
        alertname: SpinglassLoss
        exp_alerts:
          - exp_labels: {severity: critical, job: spinglass, instance: ill, kind: handler}
            exp_annotations:
              summary: "ill has lost data: handler"
              description: "`spinglass doctor` there says what was lost, and `spinglass status --dismiss` ends this alert."
      - eval_time: 29m
        alertname: SpinglassAlone
        exp_alerts:
          - exp_labels: {severity: warning, job: spinglass, instance: ill}
            exp_annotations:
              summary: "ill knows no other agent"
              description: "Its seeds do not answer, or UDP does not get through, or its key is another one."
      - eval_time: 29m
        alertname: SpinglassApart
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "Agents do not agree on how many there are"
              description: "The network may be in parts: find those with fewer members."
      - eval_time: 29m
        alertname: SpinglassPacketsLost
        exp_alerts:
          - exp_labels: {severity: warning, job: spinglass, instance: ill}
            exp_annotations:
              summary: "ill loses packets"
              description: "`spinglass doctor` there says whether it keeps up, and whether messages were lost. Any outage loses internal packets."
      - eval_time: 29m
        alertname: SpinglassSubscriberLags
        exp_alerts:
          - exp_labels: {severity: warning, job: spinglass, instance: ill}
            exp_annotations:
              summary: "A subscriber at ill is too slow"
      - eval_time: 29m
        alertname: SpinglassForged
        exp_alerts:
          - exp_labels: {severity: warning, job: spinglass, instance: ill}
            exp_annotations:
              summary: "ill gets datagrams that no member sent"
              description: "Another group on this port, another key, or an attacker: docs/concepts/security.md."
      - eval_time: 29m
        alertname: SpinglassQuarantine
        exp_alerts:
          - exp_labels: {severity: critical, job: spinglass, instance: ill}
            exp_annotations:
              summary: "A member was proven to lie, as ill sees it"
              description: "Its key is used twice, or it is hostile: it needs a new key, or none."
      - eval_time: 29m
        alertname: SpinglassTableOverBudget
        exp_alerts:
          - exp_labels: {severity: warning, job: spinglass, instance: ill}
            exp_annotations:
              summary: "The table of ill takes more than its bytes per round"
              description: "Fewer or smaller attributes, or smaller regions."
  - interval: 30s
    input_series:
      - {series: 'spinglass_alarms{job="spinglass", instance="ill", kind="store"}', values: '1x60'}
      - {series: 'spinglass_alarms{job="spinglass", instance="well", kind="store_keeper"}', values: '1x60'}
      - {series: 'spinglass_store_size_bytes{job="spinglass", instance="ill"}', values: '96x60'}
      - {series: 'spinglass_store_size_bytes{job="spinglass", instance="well"}', values: '90x60'}
      - {series: 'spinglass_store_limit_bytes{job="spinglass", instance="ill"}', values: '100x60'}
      - {series: 'spinglass_store_limit_bytes{job="spinglass", instance="well"}', values: '100x60'}
      - {series: 'spinglass_store_elections_total{job="spinglass", instance="ill"}', values: '0+1x60'}
      - {series: 'spinglass_store_elections_total{job="spinglass", instance="well"}', values: '0x40 3x20'}
      - {series: 'spinglass_store_sync_duration_seconds_bucket{job="spinglass", instance="ill", le="0.256"}', values: '0+5x60'}
      - {series: 'spinglass_store_sync_duration_seconds_bucket{job="spinglass", instance="ill", le="1.024"}', values: '0+9x60'}
      - {series: 'spinglass_store_sync_duration_seconds_bucket{job="spinglass", instance="ill", le="+Inf"}', values: '0+9x60'}
      - {series: 'spinglass_store_sync_duration_seconds_bucket{job="spinglass", instance="well", le="0.256"}', values: '0+9x60'}
      - {series: 'spinglass_store_sync_duration_seconds_bucket{job="spinglass", instance="well", le="1.024"}', values: '0+9x60'}
      - {series: 'spinglass_store_sync_duration_seconds_bucket{job="spinglass", instance="well", le="+Inf"}', values: '0+9x60'}
    alert_rule_test:
      - eval_time: 29m
        alertname: SpinglassStoreNoQuorum
        exp_alerts:
          - exp_labels: {severity: critical, job: spinglass, instance: ill, kind: store}
            exp_annotations:
              summary: "ill reaches no quorum of the store's keepers"
              description: "Reads, writes and locks fail there. `spinglass kv status` at a keeper lists those that it lacks."
      - eval_time: 29m
        alertname: SpinglassStoreFull
        exp_alerts:
          - exp_labels: {severity: critical, job: spinglass, instance: ill}
            exp_annotations:
              summary: "The store is over 95 % full at ill"
              description: "It refuses writes beyond its limit: delete keys."
      - eval_time: 29m
        alertname: SpinglassStoreElections
        exp_alerts:
          - exp_labels: {severity: warning, job: spinglass, instance: ill}
            exp_annotations:
              summary: "The store's leader changes often, as ill sees it"
              description: "Check the keepers' load, disks and network."
      - eval_time: 29m
        alertname: SpinglassStoreSlowDisk
        exp_alerts:
          - exp_labels: {severity: warning, job: spinglass, instance: ill}
            exp_annotations:
              summary: "The store's log syncs slowly at ill"
              description: "Writes wait for the disks of a quorum: give the state directory a faster or less busy disk."
