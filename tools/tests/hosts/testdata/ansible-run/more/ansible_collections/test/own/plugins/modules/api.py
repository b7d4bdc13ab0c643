#!/usr/bin/python3
# WANT_JSON
print('{"failed": true, "msg": "[Errno 101] Network is unreachable"}')
