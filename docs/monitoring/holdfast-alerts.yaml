# Alert rules for Prometheus. Each `runbook` annotation names the troubleshooting page. See docs/operations/monitoring.md.
groups:
  - name: holdfast
    rules:
      - alert: HoldfastNotServed
        expr: 'max by (storage_group) (holdfast_storage_group_served) == 0 and max by (storage_group) (holdfast_storage_group_offline) == 0'
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.storage_group }} is offline'
          description: 'Users cannot read mail, and incoming mail is queued.'
          runbook: docs/failures/both-nodes-down.md
      - alert: HoldfastSilent
        expr: 'absent(holdfast_host_reachable)'
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'No host of the cluster responds'
          description: 'Prometheus cannot scrape any host.'
          runbook: docs/failures/all-down.md
      - alert: HoldfastNoDoor
        expr: 'min(max by (server) (holdfast_check_failed{check="ClientAccess"})) == 1'
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Users cannot reach their mail'
          description: 'The copies may run, but no front end is available.'
          runbook: docs/failures/hub-dead.md
      - alert: HoldfastDoorClosed
        expr: 'max by (server) (holdfast_check_failed{check="ClientAccess"}) == 1'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Users who connect to {{ $labels.server }} cannot reach their mail'
          description: 'Other front ends may be available.'
          runbook: docs/failures/hub-dead.md
      - alert: HoldfastHostDown
        expr: 'max by (host) (holdfast_host_reachable) == 0'
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.host }} does not respond'
          description: 'One more failure may stop the service.'
          runbook: docs/failures/passive-node-dead.md
      - alert: HoldfastOneCopy
        expr: 'max by (storage_group) (holdfast_storage_group_in_sync_copies) < 2'
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Only one copy of {{ $labels.storage_group }} is in sync'
          description: 'New mail is stored on one disk only, unless holdfast_witness_log_counting is 1.'
          runbook: docs/failures/passive-node-dead.md
      - alert: HoldfastWitnessLogStopped
        # A slow keeper fails and recovers in turn, so the rule averages.
        expr: 'max by (server) (avg_over_time(holdfast_check_failed{check="WitnessLog"}[5m])) > 0.5'
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'The witness log does not protect the new mail of {{ $labels.server }}'
          description: 'A copy is out of sync, and the keeper is off, full or slow. New mail is on one machine, or refused in sync-strict.'
          runbook: docs/failures/witness-gone.md
      - alert: HoldfastKeeperUnfit
        expr: 'max by (server) (holdfast_check_failed{check="WitnessKeeper"}) == 1'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.server }} cannot keep the witness log'
          description: 'It is off, or has little room. If a node fails, new mail may be on one machine only.'
          runbook: docs/failures/witness-gone.md
      - alert: HoldfastCopyNotHealthy
        expr: 'max by (storage_group, copy) (holdfast_copy_healthy) == 0'
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'The copy of {{ $labels.storage_group }} on {{ $labels.copy }} is not healthy'
          description: 'It cannot take over.'
          runbook: docs/failures/copy-not-healthy.md
      - alert: HoldfastVoteLost
        expr: 'max by (vote) (holdfast_vote_writable) == 0'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The vote {{ $labels.vote }} is unavailable'
          description: 'If another vote fails, quorum may be lost.'
          runbook: docs/failures/witness-gone.md
      - alert: HoldfastNetworkDown
        expr: 'max by (network) (holdfast_network_up) == 0'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The network {{ $labels.network }} is partly down'
          description: 'Connections use another network, if there is one.'
          runbook: docs/failures/network-cut.md
      - alert: HoldfastDiskNearlyFull
        expr: 'min by (host) (holdfast_copy_disk_free_bytes or holdfast_host_disk_free_bytes) < 5e9'
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Less than 5 GB are free on a disk of {{ $labels.host }}'
          description: 'Below 64 MiB the copy refuses new mail.'
          runbook: docs/failures/disk-full.md
      - alert: HoldfastMailWaits
        expr: 'max by (host, storage_group) (holdfast_queue_messages) > 0'
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Mail is waiting in the queue of {{ $labels.host }}'
          description: 'No copy accepts it, or this host cannot find the active one.'
          runbook: docs/failures/network-cut.md
      - alert: HoldfastCertificateEnds
        expr: 'min by (host, shown_to) (holdfast_certificate_end_timestamp_seconds) - time() < 14 * 86400'
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'A certificate of {{ $labels.host }} expires within 14 days'
          description: 'The certificate is presented to {{ $labels.shown_to }}.'
          runbook: docs/failures/certificates.md
      - alert: HoldfastClocksApart
        expr: 'max by (instance) (holdfast_host_clock_ahead_seconds) - min by (instance) (holdfast_host_clock_ahead_seconds) > 5'
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The host clocks differ by more than 5 seconds'
          description: 'Dates in mail are wrong.'
          runbook: docs/failures/clock-wrong.md
      - alert: HoldfastArchiveBehind
        expr: 'max by (server) (holdfast_check_failed{check="ArchiveLag"}) == 1'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The archive of {{ $labels.server }} is behind'
          description: 'If the site were lost now, the latest mail would be lost with it.'
          runbook: docs/failures/archive-behind.md
      - alert: HoldfastArchiveDrill
        expr: 'max by (server) (holdfast_check_failed{check="ArchiveDrill"}) == 1'
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'A drill of the archive of {{ $labels.server }} failed or is overdue'
          description: 'A restore from the archive may not work.'
          runbook: docs/failures/drill-failed.md
      - alert: HoldfastNoBackup
        expr: 'max by (server) (holdfast_check_failed{check="Backup"}) == 1'
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Mail on {{ $labels.server }} has no recent backup'
          description: 'A storage group has neither a working archive nor a backup from the last 8 days.'
          runbook: docs/failures/no-backup.md
      - alert: HoldfastEtcdSpace
        expr: 'max by (check) (holdfast_check_failed{check=~"EtcdCompaction|EtcdSize"}) == 1'
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'etcd is filling up: {{ $labels.check }} fails'
          description: 'When etcd reaches its quota, all mail stops.'
          runbook: docs/failures/etcd-full.md
      - alert: HoldfastCheckFailed
        expr: 'max by (server, check) (holdfast_check_failed{check!~"ArchiveLag|ArchiveDrill|Backup|EtcdCompaction|EtcdSize|WitnessLog|WitnessKeeper"}) == 1'
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.check }} of {{ $labels.server }} fails'
          description: 'Test-ReplicationHealth says why.'
          runbook: docs/failures/README.md
