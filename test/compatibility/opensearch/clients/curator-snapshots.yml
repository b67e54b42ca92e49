# Takes two snapshots, restores the newer one, and deletes the older one.
actions:
  1:
    action: snapshot
    options: { repository: curator, name: older, wait_interval: 1 }
    filters: [{ filtertype: pattern, kind: prefix, value: books }]
  2:
    action: snapshot
    options: { repository: curator, name: "<newer-{now/d}>", wait_interval: 1 }
    filters: [{ filtertype: pattern, kind: prefix, value: books }]
  3:
    action: restore
    options:
      repository: curator
      rename_pattern: "(.+)"
      rename_replacement: "curator-$1"
      extra_settings: { index_settings: { number_of_replicas: 0 } }
      wait_interval: 1
    filters: [{ filtertype: state, state: SUCCESS }]
  4:
    action: delete_snapshots
    options: { repository: curator }
    filters: [{ filtertype: pattern, kind: prefix, value: older }]
