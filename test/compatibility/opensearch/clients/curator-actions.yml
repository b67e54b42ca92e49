# Maintenance of a log cluster. opensearch-tools.slow.test.ts creates the indices, and checks the result.
actions:
  1:
    action: cluster_routing
    options: { routing_type: rebalance, setting: enable, value: none, wait_for_completion: true }
  2:
    action: create_index
    options:
      name: "<audit-{now/d}-000001>"
      extra_settings:
        settings: { number_of_shards: 2, number_of_replicas: 0 }
        mappings: { properties: { user: { type: keyword } } }
        aliases: { audit: { is_write_index: true } }
  3:
    action: rollover
    options: { name: audit, conditions: { max_docs: 1000 } }
  4:
    action: rollover
    options: { name: audit, new_index: audit-next, conditions: { max_age: 0s } }
  5:
    action: delete_indices
    filters:
      - { filtertype: pattern, kind: prefix, value: logs- }
      - { filtertype: count, count: 3 }
  6:
    action: alias
    options: { name: recent }
    add:
      filters:
        - { filtertype: pattern, kind: prefix, value: logs- }
        - { filtertype: age, source: creation_date, direction: younger, unit: days, unit_count: 1 }
        - { filtertype: count, count: 1, exclude: false }
    remove:
      filters:
        - { filtertype: alias, aliases: [recent] }
  7:
    action: replicas
    options: { count: 0, wait_for_completion: true, wait_interval: 1 }
    filters:
      - { filtertype: pattern, kind: prefix, value: logs- }
      - { filtertype: empty, exclude: false }
  8:
    action: allocation
    options: { key: _name, value: NODE, wait_for_completion: true, wait_interval: 1 }
    filters:
      - { filtertype: pattern, kind: prefix, value: logs- }
      - { filtertype: allocated, key: _name, value: NODE }
      - { filtertype: shards, number_of_shards: 2, shard_filter_behavior: equal }
  9:
    action: index_settings
    options: { index_settings: { index: { refresh_interval: 30s, blocks: { write: true } } } }
    filters:
      - filtertype: period
        period_type: absolute
        source: name
        timestring: "%Y.%m.%d"
        unit: days
        date_from: 2020.01.03
        date_from_format: "%Y.%m.%d"
        date_to: 2020.01.03
        date_to_format: "%Y.%m.%d"
  10:
    action: close
    # The client has no call for the synced flush that this action would send.
    options: { delete_aliases: true, skip_flush: true }
    filters:
      - { filtertype: pattern, kind: prefix, value: logs- }
      - { filtertype: count, count: 1 }
  11:
    action: open
    filters:
      - { filtertype: opened }
      - { filtertype: pattern, kind: suffix, value: "03" }
  12:
    action: delete_indices
    options: { ignore_empty_list: true }
    filters:
      - { filtertype: space, disk_space: 100, use_age: true, source: creation_date }
