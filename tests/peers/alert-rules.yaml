# For `promtool test rules`.
rule_files: [../../docs/monitoring/holdfast-alerts.yaml]
tests:
  - name: a lag of three minutes is not reported, and a lasting one once for all scraped hosts
    interval: 1m
    input_series:
      - { series: 'holdfast_check_failed{instance="a",server="mbx01",check="ArchiveLag"}', values: "1 1 1 0x6 1x50" }
      - { series: 'holdfast_check_failed{instance="b",server="mbx01",check="ArchiveLag"}', values: "1 1 1 0x6 1x50" }
    alert_rule_test:
      - { eval_time: 6m, alertname: HoldfastArchiveBehind, exp_alerts: [] }
      - eval_time: 16m
        alertname: HoldfastArchiveBehind
        exp_alerts:
          - exp_labels: { severity: warning, server: mbx01 }
            exp_annotations:
              summary: "The archive of mbx01 is behind"
              description: "If the site were lost now, the latest mail would be lost with it."
              runbook: docs/failures/archive-behind.md
      - { eval_time: 55m, alertname: HoldfastCheckFailed, exp_alerts: [] }
  - name: a failed drill and a missing backup have their own alerts, and other checks the general one
    interval: 1m
    input_series:
      - { series: 'holdfast_check_failed{server="mbx01",check="ArchiveDrill"}', values: "1x40" }
      - { series: 'holdfast_check_failed{server="mbx01",check="Backup"}', values: "1x40" }
      - { series: 'holdfast_check_failed{server="mbx02",check="Backup"}', values: "0x40" }
      - { series: 'holdfast_check_failed{server="mbx01",check="SendingLimits"}', values: "1x40" }
    alert_rule_test:
      - eval_time: 35m
        alertname: HoldfastArchiveDrill
        exp_alerts:
          - exp_labels: { severity: warning, server: mbx01 }
            exp_annotations:
              summary: "A drill of the archive of mbx01 failed or is overdue"
              description: "A restore from the archive may not work."
              runbook: docs/failures/drill-failed.md
      - eval_time: 35m
        alertname: HoldfastNoBackup
        exp_alerts:
          - exp_labels: { severity: warning, server: mbx01 }
            exp_annotations:
              summary: "Mail on mbx01 has no recent backup"
              description: "A storage group has neither a working archive nor a backup from the last 8 days."
              runbook: docs/failures/no-backup.md
      - eval_time: 35m
        alertname: HoldfastCheckFailed
        exp_alerts:
          - exp_labels: { severity: warning, server: mbx01, check: SendingLimits }
            exp_annotations:
              summary: "SendingLimits of mbx01 fails"
              description: "Test-ReplicationHealth says why."
              runbook: docs/failures/README.md
