# Functions for the scripts in this directory, which run in the root of the repository.

. scripts/env.sh
: "${GO:=go}"

# step TEXT announces the next step.
step() { printf '\n== %s\n' "$*"; }

# retry COMMAND... runs a download up to three times. Never use it for a test.
retry() {
	for pause in 5 20; do
		"$@" && return
		echo "Trying again in $pause s: $*" >&2
		sleep $pause
	done
	"$@"
}

# can_be_root succeeds if the caller is root or may use sudo. At a terminal, sudo may ask for the password.
can_be_root() {
	if [ -z "${root_access:-}" ]; then
		root_access=no
		if [ "$(id -u)" = 0 ] || sudo -n true 2>/dev/null; then
			root_access=yes
		elif [ -t 0 ] && command -v sudo >/dev/null && sudo -v; then
			root_access=yes
		fi
	fi
	[ "$root_access" = yes ]
}

# as_root COMMAND... runs one command as root.
as_root() {
	if [ "$(id -u)" = 0 ]; then
		"$@"
	else
		sudo -H "$@"
	fi
}

install_packages() {
	as_root apt-get update -qq || true # one unreachable source need not prevent the installation
	as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$@" >/dev/null
}

# need PROGRAM:PACKAGE... names and installs the Debian packages whose program is missing. PROGRAM may also be the absolute path of a file.
need() {
	missing=
	for pair; do
		case $pair in
		/*) [ -e "${pair%%:*}" ] ;;
		*) command -v "${pair%%:*}" >/dev/null ;;
		esac || missing="$missing ${pair#*:}"
	done
	[ -n "$missing" ] || return 0
	step "Installing Debian packages:$missing"
	if ! command -v apt-get >/dev/null || ! can_be_root; then
		echo "That needs apt, and root or sudo. Ask an administrator to run: apt-get install$missing" >&2
		return 1
	fi
	retry install_packages $missing || return
	for package in $missing; do
		case $package in
		nginx | prometheus | postgresql) # the tests start their own instances
			[ ! -d /run/systemd/system ] || as_root systemctl disable --quiet --now "$package" ;;
		esac
	done
}
