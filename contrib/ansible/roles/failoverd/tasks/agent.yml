---
# The secret comes first, because systemd starts the agent as soon as
# failoverd.conf appears.
- name: Write the secret
  ansible.builtin.import_tasks: put.yml
  vars:
    failoverd_put_arguments: [join.secret, "600", postgres]
    failoverd_put_text: "{{ failoverd_join_secret | trim }}\n"
  when: failoverd_was_installed or not ansible_check_mode

- name: Write the alarm hooks
  ansible.builtin.include_tasks: alarm.yml
  loop: "{{ failoverd_alarm_hooks | map(attribute='name') }}"
  loop_control:
    loop_var: failoverd_hook_name
  when: failoverd_was_installed or not ansible_check_mode

- name: Write failoverd.conf
  ansible.builtin.import_tasks: put.yml
  vars:
    failoverd_put_arguments:
      - failoverd.conf
      - "{{ '600' if failoverd_conf_is_secret else '644' }}"
      - postgres
      - "{{ '--diff' if ansible_diff_mode and not failoverd_conf_is_secret else '' }}"
      - "{{ '--backup' if failoverd_overwrite | bool else '' }}"
    failoverd_put_text: |
      # Ansible wrote this file, with the checksum {{ failoverd_conf_sum }}.
      {{ failoverd_conf_text | trim }}
      {{ 'hooks = "/etc/failoverd/hooks";' if failoverd_appends_hooks else '' }}
  when: failoverd_was_installed or not ansible_check_mode

# systemd would only say that the start has failed.
- name: Check that the agent can start
  ansible.builtin.command: runuser -u postgres -- failoverd -t
  changed_when: false
  when: "'running' not in failoverd_found.stdout_lines"

- name: Start the agent
  ansible.builtin.systemd:
    name: failoverd.service
    state: started
    enabled: true
  when: failoverd_was_installed or not ansible_check_mode

# Unlike a handler, this stops at the first node that fails, and the next run
# makes up for it.
- name: Restart agents that have an older file, one after another
  ansible.builtin.include_tasks: restart.yml
  loop: "{{ ansible_play_batch }}"
  loop_control:
    loop_var: failoverd_turn

- name: Record the file that is in effect
  ansible.builtin.copy:
    content: "{{ failoverd_in_effect }}\n"
    dest: "{{ failoverd_cache }}/in-effect"
    mode: "0600"
  diff: false
