# Alert rules for Prometheus. To export the metrics, see askee help operators/server#monitor-with-prometheus-and-grafana
groups:
  - name: askee
    rules:
      - alert: AskeeImpostor
        expr: askee_alarms{kind=~".+-(impostor|identity)"} > 0
        labels: { severity: critical }
        annotations:
          summary: An impostor may use the keys of {{ $labels.instance }} or of a computer that it works with
          description: "'askee alarms' explains it, and takes your answer."
      # The kinds that have no rule of their own.
      - alert: AskeeAlarm
        expr: askee_alarms{kind!~".+-(impostor|identity)|demotion|backup|key-use"} > 0
        labels: { severity: critical }
        annotations:
          summary: An alarm of the kind {{ $labels.kind }} is open on {{ $labels.instance }}
          description: "'askee alarms' explains it, and takes your answer."
      - alert: AskeeDemotion
        expr: askee_alarms{kind="demotion"} > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has demoted a computer"
          description: "'askee alarms' explains it, and takes your answer."
      - alert: AskeeUnusualMessages
        expr: >-
          rate(askee_behavior_messages_unusual_total[15m]) > 0.01 * rate(askee_behavior_messages_verified_total[15m])
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: More than 1 % of the messages to {{ $labels.instance }} lack their partner's markers
      - alert: AskeeTasksFail
        expr: >-
          increase(askee_tasks_failed_total[1h]) > 10
          and increase(askee_tasks_failed_total[1h]) > increase(askee_tasks_completed_total[1h])
        labels: { severity: warning }
        annotations:
          summary: Most tasks fail on {{ $labels.instance }}
          description: "'askee doctor' says what is missing there."
      - alert: AskeeAlone
        expr: askee_peers == 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has been without peers for half an hour"
      - alert: AskeeFull
        expr: increase(askee_peers_refused_total[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has turned peers away because it is full"
          description: "'askee status' names the limit and how to raise it."
      - alert: AskeeStorageFull
        expr: askee_storage_bytes > 0.95 * askee_storage_limit_bytes
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The storage that {{ $labels.instance }} gives is nearly used up
      - alert: AskeeBackup
        expr: askee_backup_alarms > 0
        labels: { severity: critical }
        annotations:
          summary: A backup of {{ $labels.instance }} is too old or cannot be restored
          description: "'askee recovery status' says which and why."
      - alert: AskeeCertificate
        expr: askee_certificate_alarms > 0
        for: 30m
        labels: { severity: critical }
        annotations:
          summary: The certificate of {{ $labels.instance }} was not renewed
          description: "'askee status' says why."
      - alert: AskeeExpiry
        expr: askee_expiries > 0
        labels: { severity: warning }
        annotations:
          summary: An expiry of the kind {{ $labels.kind }} is {{ $labels.state }} on {{ $labels.instance }}
          description: "'askee status' names the time and the remedy."
      - alert: AskeeKeys
        expr: askee_key_alarms > 0
        labels: { severity: critical }
        annotations:
          summary: The keys of {{ $labels.instance }} were used in an unusual way
          description: "'askee status' says when and how."
      - alert: AskeeSilent
        expr: time() - node_textfile_mtime_seconds{file=~".*askee[^/]*[.]prom"} > 600
        labels: { severity: critical }
        annotations:
          summary: The agent on {{ $labels.instance }} has reported no metrics for ten minutes
