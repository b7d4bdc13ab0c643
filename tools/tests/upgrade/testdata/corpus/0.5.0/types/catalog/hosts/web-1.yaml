name: web-1
roles: [site]
check_schedule: weekly
