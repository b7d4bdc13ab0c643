#!/bin/sh
# Shows check, apply, drift and repair. make quickstart runs one of these in the root of the repository:
#   examples/quickstart.sh files   manages files in a temporary directory
#   examples/quickstart.sh nginx   applies the role hello, which installs nginx; meant for gyrum rehearse
set -eu
umask 022
PATH=$PWD/bin:$PATH
work=$(mktemp -d /tmp/gyrum.XXXXXX)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' HUP INT TERM
unset GYRUM_CATALOG

# expect STATUS COMMAND... prints and runs a command. A check exits with 2 if it finds drift.
expect() {
	want=$1 status=0
	shift
	printf '\n$ %s\n' "$*"
	"$@" || status=$?
	if [ $status != "$want" ]; then
		echo "quickstart: the exit status is $status, expected $want" >&2
		exit 1
	fi
}

# http_get HOST PORT prints the server's name and its front page. It uses bash, because a minimal Debian has neither curl nor wget.
http_get() {
	bash -c 'exec 3<>"/dev/tcp/$1/$2" && printf "GET / HTTP/1.0\r\n\r\n" >&3 && tr -d "\r" <&3' http_get "$@" >response || return
	sed -n '1p; /^Server:/p; /^$/,$p' response
	grep -q '^HTTP/1.1 200' response
}

mkdir "$work/hosts" "$work/host-roles"
cp examples/hosts/hello.yaml "$work/hosts"
cp examples/host-roles/hello.yaml "$work/host-roles"
cd "$work"
# A state directory of its own keeps the example apart from a gyrum that already manages the machine.
flags="--host hello --state-dir state"
page=/srv/hello/index.html
show_page="http_get 127.0.0.1 8080"
if [ "${1:-files}" != nginx ]; then
	page=$work/www/index.html
	show_page="head -1 $page"
	cat >host-roles/hello.yaml <<END
role: hello
version: 1
description: A directory with a web page.
resources:
  - type: directory
    path: $work/www
    owner: "$(id -u)"
    group: "$(id -g)"
  - type: file
    path: $page
    owner: "$(id -u)"
    group: "$(id -g)"
    content: |
      Hello!
      This file is managed by gyrum.
END
	chmod 755 . # --diff shows only files that every user can read
	expect 0 cat host-roles/hello.yaml
fi

expect 2 gyrum check $flags
expect 0 gyrum apply $flags --auto-confirm
expect 0 sed -i s/Hello/Goodbye/ "$page"
expect 2 gyrum check $flags --diff
expect 0 gyrum apply $flags --auto-confirm
expect 0 $show_page
expect 0 gyrum check $flags
