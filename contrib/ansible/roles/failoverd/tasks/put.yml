# Writes failoverd_put_text with files/put, which says why no module does that.
---
- name: Write {{ failoverd_put_arguments | first }}
  ansible.builtin.shell:  # noqa: command-instead-of-shell
    cmd: >-
      sh -c {{ lookup('ansible.builtin.file', 'put') | quote }} put
      {{ failoverd_put_arguments | map('quote') | join(' ') }}
      {{ '--check' if ansible_check_mode else '' }}
    stdin: "{{ failoverd_put_text }}"
  register: failoverd_written
  changed_when: failoverd_written.rc == 0 and 'changed' in failoverd_written.stdout_lines
  failed_when: false
  check_mode: false
  no_log: true

- name: Show the differences or errors of {{ failoverd_put_arguments | first }}
  ansible.builtin.debug:
    msg: "{{ failoverd_written.stdout_lines[1:] + failoverd_written.stderr_lines }}"
  failed_when: failoverd_written.rc != 0
  when: failoverd_written.rc != 0 or failoverd_written.stdout_lines | length > 1
