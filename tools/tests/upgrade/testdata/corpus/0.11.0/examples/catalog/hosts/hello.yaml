name: hello
description: Any Debian machine.
roles: [hello]
