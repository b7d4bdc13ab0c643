package loginpath

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/format/procnet"
	"gyrum.ai/internal/format/unitfile"
)

var connection = ParseConnection("192.0.2.2 40000 192.0.2.1 22")

func TestConnections(t *testing.T) {
	for text, want := range map[string]string{
		"192.0.2.2 40000 192.0.2.1 22":               "192.0.2.1:22",
		"::ffff:192.0.2.2 40000 ::ffff:192.0.2.1 22": "192.0.2.1:22",
		"fe80::2%eth0 40000 fe80::1%eth0 2222":       "[fe80::1]:2222",
	} {
		if got := ParseConnection(text); got.Server.String() != want {
			t.Errorf("%s: got %v", text, got)
		}
	}
	for _, text := range []string{"", "UNKNOWN 65535 UNKNOWN 65535", "192.0.2.2 1 ::1 22", "192.0.2.2 1 192.0.2.1 70000"} {
		if ParseConnection(text).Known() {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestPAMFilesAreFollowed(t *testing.T) {
	files := map[string]string{
		"/etc/pam.d/sshd": "@include own\n#@include old\nsession optional pam_motd.so motd=/run/motd\n",
		"/etc/pam.d/own":  "auth substack sshd\n-account required pam_listfile.so file=/etc/admins\n",
	}
	got := pamFiles(func(file string) string { return files[file] }, "sshd")
	if want := []string{"/etc/pam.d/sshd", "/etc/pam.d/own", "/etc/admins"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestTheSocketDecidesTheNextPorts(t *testing.T) {
	for streams, want := range map[string]string{
		"22":                          "22",
		"22,,2222":                    "2222",
		"0.0.0.0:2222,[::1]:22":       "2222",
		"192.0.2.1:2222,192.0.2.9:22": "2222",
		"/run/ssh.sock,vsock::22":     "",
	} {
		unit := "[Socket]\nListenStream=" + strings.ReplaceAll(streams, ",", "\nListenStream=")
		s := SSHD{settings: "listenaddress 0.0.0.0:2200\n", bySocket: true, socket: unitfile.Parse("", []byte(unit))}
		if got := strings.Join(s.NextPorts(connection), " "); got != want {
			t.Errorf("%s: got %q, want %q", streams, got, want)
		}
	}
}

func TestListeners(t *testing.T) {
	const rest = " 0 0 0 0 0 "
	sockets, _ := procnet.Parse(procnet.TCP, "sl local_address\n0: 010200C0:0016 0:0 0A"+rest+"7\n1: 010200C0:0017 0:0 01"+rest+"8\n"+
		"2: 00000000000000000000000001000000:0050 0:0 0A"+rest+"9\n")
	found := listenersAmong(sockets)
	want := []listener{{netip.MustParseAddrPort("192.0.2.1:22"), "7"}, {netip.MustParseAddrPort("[::1]:80"), "9"}}
	if !slices.Equal(found, want) {
		t.Errorf("got %v", found)
	}
}

func FuzzObservations(f *testing.F) {
	f.Add("*filter\n:INPUT DROP\n:a -\n-A INPUT -j a\n-A a ! -s 10.0.0.0/8 -g INPUT\n")
	f.Fuzz(func(t *testing.T, text string) {
		ParseConnection(text)
		pamFiles(func(string) string { return text }, "sshd")
		SSHD{bySocket: true, socket: unitfile.Parse("", []byte(text))}.NextPorts(connection)
		KernelRules{Iptables: text}.iptablesScript("filter", text)
		changedTables(nil, []string{text})
	})
}
