# Alert rules for Prometheus: promtool check rules deploy/alerts.yml
# docs/guides/monitoring.md gives the remedy for each.
groups:
  - name: spinglass
    rules:
      - alert: SpinglassAgentDown
        expr: up{job="spinglass"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The agent at {{ $labels.instance }} does not answer"
          description: "Look at its log, and run `spinglass doctor` there."
      # Problems that the agent itself detects: a wrong clock, a full disk, another group's key.
      - alert: SpinglassAlarm
        expr: spinglass_alarms > 0 unless spinglass_losses
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has a trouble of the kind {{ $labels.kind }}"
          description: "`spinglass doctor` there says what it is and what to do, and so does its /v1/alarms."
      # One loss is enough. The agent reports it for an hour.
      - alert: SpinglassLoss
        expr: spinglass_losses > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has lost data: {{ $labels.kind }}"
          description: "`spinglass doctor` there says what was lost, and `spinglass status --dismiss` ends this alert."
      - alert: SpinglassJournalDown
        expr: count by (level) (spinglass_journal_bytes) unless on (level) (spinglass_journal_has_quorum == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The journal {{ $labels.level }} has no quorum"
          description: "Receipts and readers wait. `spinglass journal` shows its holders."
      - alert: SpinglassJournalAtRisk
        expr: spinglass_journal_tolerated_failures == 0 and spinglass_journal_holders > 2
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The journal {{ $labels.level }} tolerates no further failure"
          description: "Start its missing holder, or add a machine that can take its place."
      - alert: SpinglassJournalReaderLost
        expr: spinglass_journal_reader_dropped > 0
        labels: { severity: warning }
        annotations:
          summary: "The journal {{ $labels.level }} has dropped messages that {{ $labels.reader }} has not read"
          description: "Start that reader, or remove its name with `spinglass journal forget`."
      - alert: SpinglassJobsWait
        expr: max by (group) (spinglass_queue_oldest_job_seconds) > 900
        labels: { severity: warning }
        annotations:
          summary: "A job of the queue group {{ $labels.group }} is over 15 minutes old"
          description: "Start or add workers. `spinglass queues` shows the backlog."
      - alert: SpinglassAlone
        expr: spinglass_members == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} knows no other agent"
          description: "Its seeds do not answer, or UDP does not get through, or its key is another one."
      - alert: SpinglassApart
        expr: max(spinglass_members) - min(spinglass_members) > 0.1 * max(spinglass_members)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Agents do not agree on how many there are"
          description: "The network may be in parts: find those with fewer members."
      - alert: SpinglassPacketsLost
        expr: rate(spinglass_packets_lost_total[5m]) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} loses packets"
          description: "`spinglass doctor` there says whether it keeps up, and whether messages were lost. Any outage loses internal packets."
      - alert: SpinglassSubscriberLags
        expr: rate(spinglass_messages_lagged_total[5m]) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "A subscriber at {{ $labels.instance }} is too slow"
      - alert: SpinglassForged
        expr: sum without (reason) (rate(spinglass_rejected_total{reason=~"forged|unsealed"}[5m])) > 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} gets datagrams that no member sent"
          description: "Another group on this port, another key, or an attacker: docs/concepts/security.md."
      - alert: SpinglassQuarantine
        expr: increase(spinglass_members_quarantined_total[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "A member was proven to lie, as {{ $labels.instance }} sees it"
          description: "Its key is used twice, or it is hostile: it needs a new key, or none."
      - alert: SpinglassTableOverBudget
        expr: rate(spinglass_table_over_budget_total[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The table of {{ $labels.instance }} takes more than its bytes per round"
          description: "Fewer or smaller attributes, or smaller regions."
      - alert: SpinglassStoreNoQuorum
        expr: spinglass_alarms{kind="store"} > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} reaches no quorum of the store's keepers"
          description: "Reads, writes and locks fail there. `spinglass kv status` at a keeper lists those that it lacks."
      - alert: SpinglassStoreFull
        expr: spinglass_store_size_bytes / spinglass_store_limit_bytes > 0.95
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The store is over 95 % full at {{ $labels.instance }}"
          description: "It refuses writes beyond its limit: delete keys."
      - alert: SpinglassStoreElections
        expr: increase(spinglass_store_elections_total[15m]) > 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The store's leader changes often, as {{ $labels.instance }} sees it"
          description: "Check the keepers' load, disks and network."
      - alert: SpinglassStoreSlowDisk
        expr: histogram_quantile(0.99, rate(spinglass_store_sync_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "The store's log syncs slowly at {{ $labels.instance }}"
          description: "Writes wait for the disks of a quorum: give the state directory a faster or less busy disk."
