roles: [site]
check_schedule: daily
