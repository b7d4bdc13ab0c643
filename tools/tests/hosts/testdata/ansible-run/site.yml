- hosts: web
  roles: [base, app]
