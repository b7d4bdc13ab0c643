roles: [python_app]
