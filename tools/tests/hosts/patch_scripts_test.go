package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// scriptPackages returns modules for Perl and Python that know their version, and a tool.
func scriptPackages(version string) []realhost.Deb {
	of := func(name, depends, file, text string) realhost.Deb {
		d := debOf(name, version, "Depends: "+depends)
		d.Files = map[string]string{file: fmt.Sprintf(text, version)}
		return d
	}
	return []realhost.Deb{
		of("p-perl", "perl-base", "/usr/share/perl5/Site.pm", "package Site; our $version = %s; 1\n"),
		of("p-tool", "python3", "/usr/bin/p-tool", "#!/usr/bin/python3\nprint(%s)\n"),
		of("p-python", "p-tool", "/usr/share/site/site_code.py", "version = '%s'\n"),
	}
}

// These servers answer with the version that they have loaded, on the port in their argument.
const (
	perlServer = `use Site; use IO::Socket::INET;
$s = IO::Socket::INET->new(LocalAddr => "127.0.0.1", LocalPort => $ARGV[0], Listen => 9, ReuseAddr => 1) or die;
print $_ "$Site::version\n" and close $_ while $_ = $s->accept`
	pythonServer = `import socket, sys
sys.path.append("/usr/share/site")
import site_code
server = socket.create_server(("127.0.0.1", int(sys.argv[1])))
while True:
    with server.accept()[0] as client:
        client.sendall(site_code.version.encode() + b"\n")
`
)

func TestAPatchRenewsInterpretedCode(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.Library("openssh-server", "python3-venv", "perl")
	m := bootWithEmptyCatalog(t, "web-1", realhost.Options{Recipe: &recipe, Network: realhost.NewNetwork(t)})
	m.Shell(`cd /root; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; cp .ssh/id_ed25519.pub .ssh/authorized_keys
		printf 'StrictHostKeyChecking accept-new\nLogLevel ERROR\n' >.ssh/config
		python3 -m venv --without-pip /srv/venv; cp /usr/bin/sleep /usr/local/bin/postgres`)
	m.patchRepository("main", scriptPackages("1")...)
	m.Shell("apt-get update; apt-get install -y p-perl p-python")
	m.Write("/srv/server.pl", perlServer)
	m.Write("/srv/server.py", pythonServer)

	role := "role: apps\nversion: 1\ndescription: Some scripts.\nresources:\n"
	for name, command := range map[string]string{
		"perl":    "sh -c 'perl /srv/server.pl 8081; exit 1'",
		"python":  "python3 -B /srv/server.py 8082",
		"foreign": "perl /srv/server.pl 8083",
		"data":    "sh -c 'perl /srv/server.pl 8084 & exec postgres infinity'",
		"venv":    "/srv/venv/bin/python -c 'import signal; signal.pause()'",
		"shell":   "sh -c 'sleep infinity; exit 1'",
		"linked":  "sh -c 'LD_PRELOAD=$$(ls /usr/lib/*/libperl.so.5.??) exec sleep infinity'",
	} {
		m.unit(name+".service", "[Service]\nExecStart="+command+"\n")
		if name != "foreign" {
			role += "  - {type: systemd_unit, name: " + name + ".service, state: started}\n"
		}
	}
	m.put("host-roles/apps.yaml", role)
	m.put("hosts/web-1.yaml", "name: web-1\nssh: root@"+m.Address()+"\nroles: [apps]\n")
	m.Shell("systemctl start foreign")
	m.inCatalog(0, "apply --auto-confirm")

	const versions = `bash -c 'for port in 8081 8082 8083 8084; do cat </dev/tcp/127.0.0.1/$port; done' | xargs`
	const bystanders = "systemctl show -P InvocationID data venv shell linked"
	m.answers(versions, "1 1 1 1")
	m.Shell("grep -q libperl /proc/$(systemctl show -P MainPID linked)/maps")
	before := m.Shell(bystanders)

	// Every plan has the restarts, also the one that the agent orders for a hub.
	m.patchRepository("main", append(scriptPackages("1"), scriptPackages("2")...)...)
	for _, patch := range []string{"patch", "ssh patch"} {
		plan := m.inCatalog(2, patch+" --dry-run", "perl.service", "python.service")
		m.saysNot(plan, "venv.service", "shell.service", "linked.service")
	}
	m.Write("/run/order", `{"host": "web-1", "catalog": "/c", "state_dir": "/var/lib/gyrum"}`)
	m.mentionsAll(m.Shell("gyrum serve-patch-order /run/order >&2; cat /run/order?*"), "perl.service", "python.service")

	// The other processes are listed until they are restarted.
	m.inCatalog(0, "ssh patch --auto-confirm", "data.service, foreign.service")
	m.answers(versions, "2 2 1 1")
	m.inCatalog(0, "patch", "nothing to patch", "data.service, foreign.service")

	m.inCatalog(0, "ssh undo --auto-confirm")
	m.answers(versions, "1 1 1 1")

	// A tool is no library, and a patch makes up the restart after an upgrade by another program.
	python := m.property("python.service", "InvocationID")
	m.Shell("apt-get install -y p-perl; systemctl restart foreign")
	out := m.inCatalog(0, "patch --auto-confirm --versions p-tool=2")
	m.answers(versions, "2 1 2 1")
	m.saysNot(out, "foreign.service")
	m.prints("systemctl show -P InvocationID python", python)
	m.printsWords(bystanders, strings.Join(strings.Fields(before), " "))
}
