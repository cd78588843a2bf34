# promtool test rules installers/monitoring/alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'askee_alarms{instance="lab",kind="project-impostor"}', values: '0x30 1x80 0x20' }
      - { series: 'askee_alarms{instance="lab",kind="audit"}', values: '0x30 1x80 0x20' }
      - { series: 'askee_behavior_alarms_total{instance="lab"}', values: '0x30 1x100' }
      - { series: 'askee_backup_alarms{instance="lab"}', values: '0x30 1x60' }
      - { series: 'askee_key_alarms{instance="lab"}', values: '0x30 1x60' }
      - { series: 'askee_alarms{instance="lab",kind="demotion"}', values: '0x30 1x100' }
      - { series: 'askee_behavior_messages_unusual_total{instance="lab"}', values: '0+1x90 91+20x40' }
      - { series: 'askee_behavior_messages_verified_total{instance="lab"}', values: '0+1000x130' }
      - { series: 'askee_tasks_failed_total{instance="lab"}', values: '0x30 1x30 2+1x70' }
      - { series: 'askee_tasks_completed_total{instance="lab"}', values: '0+1x60 60x70' }
      - { series: 'askee_storage_bytes{instance="lab"}', values: '90x60 96x70' }
      - { series: 'askee_storage_limit_bytes{instance="lab"}', values: '100x130' }
      - { series: 'askee_peers{instance="lab"}', values: '3x30 0x60' }
      - { series: 'askee_peers_refused_total{instance="lab"}', values: '0x30 5x60' }
      - { series: 'node_textfile_mtime_seconds{file="/var/lib/node/askee.prom"}', values: '0+60x30 1800x60' }
      - { series: 'askee_certificate_alarms{instance="lab"}', values: '0x30 1x60' }
      - { series: 'askee_expiries{instance="lab",kind="consent",state="upcoming"}', values: '0x30 1x60' }
    alert_rule_test:
      - { eval_time: 30m, alertname: AskeeExpiry, exp_alerts: [] }
      - eval_time: 35m
        alertname: AskeeExpiry
        exp_alerts:
          - exp_labels: { severity: warning, instance: lab, kind: consent, state: upcoming }
            exp_annotations:
              summary: An expiry of the kind consent is upcoming on lab
              description: "'askee status' names the time and the remedy."
      - { eval_time: 30m, alertname: AskeeImpostor, exp_alerts: [] }
      - eval_time: 35m
        alertname: AskeeImpostor
        exp_alerts:
          - exp_labels: { severity: critical, instance: lab, kind: project-impostor }
            exp_annotations:
              summary: An impostor may use the keys of lab or of a computer that it works with
              description: "'askee alarms' explains it, and takes your answer."
      - { eval_time: 115m, alertname: AskeeImpostor, exp_alerts: [] }
      - { eval_time: 30m, alertname: AskeeBackup, exp_alerts: [] }
      - eval_time: 35m
        alertname: AskeeBackup
        exp_alerts:
          - exp_labels: { severity: critical, instance: lab }
            exp_annotations:
              summary: A backup of lab is too old or cannot be restored
              description: "'askee recovery status' says which and why."
      - { eval_time: 30m, alertname: AskeeKeys, exp_alerts: [] }
      - eval_time: 35m
        alertname: AskeeKeys
        exp_alerts:
          - exp_labels: { severity: critical, instance: lab }
            exp_annotations:
              summary: The keys of lab were used in an unusual way
              description: "'askee status' says when and how."
      - { eval_time: 30m, alertname: AskeeAlarm, exp_alerts: [] }
      - eval_time: 110m
        alertname: AskeeAlarm
        exp_alerts:
          - exp_labels: { severity: critical, instance: lab, kind: audit }
            exp_annotations:
              summary: An alarm of the kind audit is open on lab
              description: "'askee alarms' explains it, and takes your answer."
      - { eval_time: 115m, alertname: AskeeAlarm, exp_alerts: [] }
      - eval_time: 35m
        alertname: AskeeDemotion
        exp_alerts:
          - exp_labels: { severity: warning, instance: lab, kind: demotion }
            exp_annotations:
              summary: lab has demoted a computer
              description: "'askee alarms' explains it, and takes your answer."
      - { eval_time: 55m, alertname: AskeeCertificate, exp_alerts: [] }
      - eval_time: 65m
        alertname: AskeeCertificate
        exp_alerts:
          - exp_labels: { severity: critical, instance: lab }
            exp_annotations:
              summary: The certificate of lab was not renewed
              description: "'askee status' says why."
      - { eval_time: 30m, alertname: AskeeFull, exp_alerts: [] }
      - eval_time: 35m
        alertname: AskeeFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: lab }
            exp_annotations:
              summary: lab has turned peers away because it is full
              description: "'askee status' names the limit and how to raise it."
      - { eval_time: 80m, alertname: AskeeUnusualMessages, exp_alerts: [] }
      - eval_time: 125m
        alertname: AskeeUnusualMessages
        exp_alerts:
          - exp_labels: { severity: warning, instance: lab }
            exp_annotations:
              summary: More than 1 % of the messages to lab lack their partner's markers
      - { eval_time: 60m, alertname: AskeeTasksFail, exp_alerts: [] }
      - eval_time: 125m
        alertname: AskeeTasksFail
        exp_alerts:
          - exp_labels: { severity: warning, instance: lab }
            exp_annotations:
              summary: Most tasks fail on lab
              description: "'askee doctor' says what is missing there."
      - { eval_time: 70m, alertname: AskeeStorageFull, exp_alerts: [] }
      - eval_time: 80m
        alertname: AskeeStorageFull
        exp_alerts:
          - exp_labels: { severity: warning, instance: lab }
            exp_annotations: { summary: The storage that lab gives is nearly used up }
      - { eval_time: 59m, alertname: AskeeAlone, exp_alerts: [] }
      - eval_time: 62m
        alertname: AskeeAlone
        exp_alerts:
          - exp_labels: { severity: warning, instance: lab }
            exp_annotations: { summary: lab has been without peers for half an hour }
      - { eval_time: 35m, alertname: AskeeSilent, exp_alerts: [] }
      - eval_time: 45m
        alertname: AskeeSilent
        exp_alerts:
          - exp_labels: { severity: critical, file: /var/lib/node/askee.prom }
            exp_annotations: { summary: 'The agent on  has reported no metrics for ten minutes' }
