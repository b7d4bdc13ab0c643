name: web-1
roles: [python_app]
values:
  python_app:
    apps:
      shop:
        url: https://git.example/shop.git
        commit: 0123456789abcdef0123456789abcdef01234567
        command: gunicorn -b :${PORT} app:app
        health: http://127.0.0.1:8000/
        env: {PORT: "8000"}
