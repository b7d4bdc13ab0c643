- name: restart web
  service: {name: "{{ server }}", state: restarted}
- name: reload web
  service: {name: "{{ server }}", state: reloaded}
