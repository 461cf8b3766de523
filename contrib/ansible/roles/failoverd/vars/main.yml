---
failoverd_cache: /var/cache/failoverd-ansible
failoverd_conf_text: "{{ lookup('ansible.builtin.template', 'failoverd.conf.j2') }}"
failoverd_conf_sum: "{{ failoverd_conf_text | trim | hash('sha1') }}"
# A connection string can hold a password in several forms.
failoverd_conf_is_secret: "{{ 'pgbouncer_admin' in failoverd_keys }}"
failoverd_was_installed: "{{ 'installed' in failoverd_found.stdout_lines }}"
failoverd_was_ready: "{{ 'ready' in failoverd_found.stdout_lines }}"
failoverd_gateway_pools: "{{ failoverd_gateway_keys.pool | default(false) | bool }}"
failoverd_gateway_cluster: "{{ failoverd_printed.stdout | regex_findall('(?m)^cluster = \"(.*)\";') | first }}"

failoverd_present_hooks: >-
  {{ failoverd_alarm_hooks | rejectattr('state', 'defined')
  + failoverd_alarm_hooks | selectattr('state', 'defined') | selectattr('state', '==', 'present') }}
failoverd_has_webhook: "{{ failoverd_present_hooks | rejectattr('program', 'defined') | rejectattr('name', 'match', 'mail') | length > 0 }}"
failoverd_appends_hooks: "{{ 'hooks' not in failoverd_keys and (failoverd_alarm_hooks | length > 0 or 'hooks' in failoverd_found.stdout_lines) }}"
failoverd_in_effect: "{{ failoverd_conf_sum }}{{ '+hooks' if failoverd_alarm_hooks else '' }}"

failoverd_all_keys: "{{ failoverd_keys | combine({'backup_repository': failoverd_backup_repository} if failoverd_backup_repository else {}) }}"
failoverd_repository: "{{ failoverd_all_keys.backup_repository | default('') }}"
# The agent chooses its name only while the cluster forms, from one of these.
failoverd_likely_names: >-
  {{ [failoverd_keys.node | lower] if 'node' in failoverd_keys
  else [inventory_hostname_short | lower] + failoverd_found.stdout | lower | regex_findall('(?m)^name ([a-z0-9-]+)') }}
failoverd_backup_directory: >-
  {{ ('' if failoverd_witness | bool else failoverd_repository) if failoverd_repository is match('/')
  else failoverd_repository.split(':', 1)[1]
  if failoverd_repository is match('[^/]+:/[^/]') and failoverd_repository.split(':')[0] | lower in failoverd_likely_names
  else '' }}

# These need the answers that status.yml collects.
failoverd_status: "{{ failoverd_status_answer.stdout | default('{}', true) | from_json }}"
failoverd_node: "{{ failoverd_conf_answer.stdout | regex_findall('(?m)^node = \"(.*)\";') | first }}"
failoverd_is_primary: "{{ failoverd_status.primary | default(none) == failoverd_node }}"
failoverd_pending_nodes: >-
  {{ failoverd_status.nodes | default([]) | selectattr('pending_restart', 'defined') | selectattr('pending_restart')
  | map(attribute='name') | list }}
