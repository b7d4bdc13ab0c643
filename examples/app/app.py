"""The application of the example stack. It serves one row of its database."""

import configparser
import contextlib
import http.server
import json
import socket

import psycopg2

config = configparser.ConfigParser(interpolation=None)
with open("/etc/app/app.ini") as file:
    config.read_file(file)
with open("/var/lib/app/preferences.json") as file:
    language = json.load(file)["site"]["language"]


def greeting():
    with contextlib.closing(psycopg2.connect(config["database"]["url"], connect_timeout=5)) as db, db, db.cursor() as sql:
        sql.execute("CREATE TABLE IF NOT EXISTS greetings (language text PRIMARY KEY, greeting text)")
        sql.execute("INSERT INTO greetings VALUES ('en', 'hello'), ('de', 'hallo') ON CONFLICT DO NOTHING")
        sql.execute("SELECT unaccent(greeting) FROM greetings WHERE language = %s", [language])
        return sql.fetchone()[0]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        try:
            text = "ok" if self.path == "/healthz" else f"{greeting()} from {socket.gethostname()}"
        except psycopg2.Error as error:
            self.log_error("%s", error)
            self.send_error(503)
            return
        self.send_response(200)
        self.send_header("Content-Type", "text/plain; charset=utf-8")
        self.end_headers()
        self.wfile.write(f"{text}\n".encode())


http.server.ThreadingHTTPServer(("", 8080), Handler).serve_forever()
