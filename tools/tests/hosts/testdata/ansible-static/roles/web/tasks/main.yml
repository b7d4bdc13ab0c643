- shell: echo web >> /srv/t/order; touch /srv/t/web creates=/srv/t/web
- copy: {dest: /srv/t/precedence, content: "{{ early }} {{ p1 }} {{ p2 }} {{ p3 }} {{ p4 }} {{ p5 }} {{ p6 }} {{ of_app }}\n"}
  vars: {p1: task, p2: task, p3: task, p4: task}
- include_vars: "{{ item }}"
  with_first_found: [{files: [first.yml, second.yml], paths: [a, b]}]
- include_vars: "{{ item }}"
  with_first_found: [{files: [none.yml], skip: true}]
- include_tasks: "{{ item }}"
  with_first_found: [none.yml, included.yml]
  vars: {p2: include}
- import_tasks: imported.yml
  vars: {p2: import}
- notify: restart app
  block:
    - copy: {dest: /srv/t/app.conf, content: new}
