# Prometheus alert rules (rule_files) for a quidditch-master cluster. docs/metrics.md describes them.
# Every master reports the findings of the whole cluster, so the rules use the maximum of all masters.
groups:
  - name: quidditch-cluster
    rules:
      - alert: QuidditchActNow
        expr: max(quidditch_master_findings{severity="critical"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: There is no leader, or a shard has no usable copy
          command: quidditch-admin status
      - alert: QuidditchAttention
        expr: max(quidditch_master_findings{severity="warning"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} conditions need attention before the next loss does harm"
          command: quidditch-admin status
      - alert: QuidditchLossWouldHarm
        expr: min by (loss) (quidditch_master_loss_harm_days) <= 14
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "In {{ $value }} days, the loss of a {{ $labels.loss }} would leave copies unassigned"
          command: quidditch-admin status
      - alert: QuidditchRestorableStateOld
        expr: max by (policy) (quidditch_master_snapshot_restorable_age_seconds{policy!=""}) > 1200
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The newest restorable state of policy {{ $labels.policy }} is {{ $value | humanizeDuration }} old"
          command: quidditch-admin status
      - alert: QuidditchLateDeletion
        expr: max(quidditch_master_lifecycle_indices{status="late_deletion"}) > 0
        labels: { severity: warning }
        annotations:
          summary: "A lifecycle policy will soon delete {{ $value }} overdue indices"
          command: quidditch-admin status
      - alert: QuidditchNoMaster
        expr: absent(quidditch_master_findings)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Prometheus cannot scrape any master
          command: quidditch-admin status
  - name: quidditch-masters
    rules:
      - alert: QuidditchMasterSlowDisk
        expr: quidditch_master_wal_last_sync_seconds > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Writing the log takes {{ $value }} s on {{ $labels.instance }}"
      - alert: QuidditchAuditLinesLost
        expr: increase(quidditch_master_audit_lines_lost_total[10m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log"
  - name: quidditch-nodes
    rules:
      - alert: QuidditchNodeNotReady
        expr: quidditch_node_ready == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} runs, but has not joined the cluster"
          command: quidditch-node health
      - alert: QuidditchNodeCertificateExpires
        expr: quidditch_node_tls_certificate_expiry_seconds < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
