package remote

import (
	"errors"
	"os"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"
)

// recordedFailure is a line of testdata/ssh-failures.txt.
type recordedFailure struct {
	name, stderr string
	kind         SSHFailure
	debug        bool
}

func recordedFailures(t testing.TB) (all []recordedFailure) {
	kinds := map[string]SSHFailure{"NoAnswer": NoAnswer, "PortClosed": PortClosed, "Dropped": Dropped, "Denied": Denied,
		"KeyUnverified": KeyUnverified, "TooManyKeys": TooManyKeys, "AccountRefused": AccountRefused}
	raw, err := os.ReadFile("testdata/ssh-failures.txt")
	if err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(string(raw)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		fields := strings.Split(strings.TrimSpace(line), "\t")
		stderr, err := strconv.Unquote(fields[3])
		if err != nil {
			t.Fatal(line, err)
		}
		all = append(all, recordedFailure{fields[1] + " " + fields[2], stderr, kinds[fields[0]], fields[1] == "-v"})
	}
	return all
}

// failingClient returns a client whose ssh runs a script, prints stderr and fails. The function
// returns the log level of each call of ssh.
func failingClient(t *testing.T, script, stderr string) (*Client, func() string) {
	dir := t.TempDir()
	put(t, dir+"/stderr", stderr)
	put(t, dir+"/ssh", "#!/bin/sh\nPATH=/usr/bin:/bin; cd "+dir+"; echo $2 >>calls\n"+
		script+"\ncat stderr >&2; exit 255\n")
	c := &Client{Env: []string{"PATH=" + dir}, ProgramDir: "/a", StateDir: "/b", ConnectTimeout: time.Minute,
		Timeout: time.Minute, Programs: &Programs{Self: dir + "/ssh"}, Build: "own"}

	return c, func() string {
		calls, _ := os.ReadFile(dir + "/calls")
		return strings.Join(strings.Fields(string(calls)), " ")
	}
}

func mockTarget() *Target { return &Target{Destination: "mock.invalid", Progress: func(string) {}} }

func TestFailuresOfSSHGetTheirKind(t *testing.T) {
	const debug = "debug3: channel 0: status: The following connections are open:\r\n  #0 direct-tcpip\r\n\r\n"
	noise := regexp.MustCompile(`debug|#0|OpenSSH_|Authenticated|Transferred|Bytes per|Killed`)
	for _, f := range recordedFailures(t) {
		// Debug messages must not push the reason out of the part that is kept.
		c, _ := failingClient(t, "", f.stderr+strings.Repeat(debug, 200))
		target := mockTarget()
		target.singleAttempt = true
		target.debug = f.debug

		_, err := c.Call(t.Context(), target, Request{})
		if !errors.Is(err, ErrUnreachable) || FailureOf(err) != f.kind {
			t.Fatalf("%s: got kind %d, want %d: %v", f.name, FailureOf(err), f.kind, err)
		}
		lostReason := strings.Contains(f.stderr, "has expired") && !strings.Contains(err.Error(), "has expired")
		if lostReason || noise.MatchString(err.Error()) {
			t.Errorf("%s: %v", f.name, err)
		}
	}
}

func TestOnlyDroppedLoginsAreRepeated(t *testing.T) {
	const (
		verbose = "-oLogLevel=VERBOSE"
		closed  = "Connection closed by UNKNOWN port 65535\r\n"
		dropped = "kex_exchange_identification: Connection closed by remote host\r\n" + closed
		denied  = "u@h: Permission denied (publickey).\r\n"
		// dropOnce prints a drop in the first call.
		dropOnce = `[ -e dropped ] || { : >dropped; printf '` + dropped + `' >&2; exit 255; }`
	)
	for _, c := range []struct {
		name, script, stderr, calls string
		kind                        SSHFailure
	}{
		{"PAM", "", closed, verbose, AccountRefused},
		{"too many keys", "", "Received disconnect from h port 22:2: Too many authentication failures\r\n",
			verbose, TooManyKeys},
		{"a local firewall", "", "ssh: connect to host h port 22: Permission denied\r\n", verbose, NoAnswer},
		{"the repeat with prompts", "", denied, verbose + " " + verbose, Denied},
		{"a drop, and then PAM", dropOnce, closed, verbose + " -v", AccountRefused},
		{"the PAM of a jump host", "", "Connection closed by 192.0.2.1 port 22\r\n" + dropped,
			verbose + " -v", AccountRefused},
		{"after the login", `all=$*; all=${all% /a /b}; echo "${all##* } Linux ` + ownMachine() + `"`,
			closed, verbose, NoAnswer},
	} {
		client, calls := failingClient(t, c.script, c.stderr)
		client.Terminal = func(use func()) { use() }

		_, err := client.Call(t.Context(), mockTarget(), Request{})
		if FailureOf(err) != c.kind || calls() != c.calls {
			t.Errorf("%s: kind %d after the calls %s: %v", c.name, FailureOf(err), calls(), err)
		}
	}
}

// ownMachine returns what uname -m prints on a Linux host with this architecture.
func ownMachine() string {
	return map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[runtime.GOARCH]
}

// FuzzClassify asserts that any output has a kind, and that no banner changes it.
func FuzzClassify(f *testing.F) {
	for _, failure := range recordedFailures(f) {
		f.Add(failure.stderr, "u@h: Permission denied (publickey).\nAuthenticated to nobody", failure.debug)
	}
	kindOf := func(stderr string, debug bool) SSHFailure {
		return classify(chatter().ReplaceAllString(debugLines().ReplaceAllString(stderr, ""), ""), debug)
	}

	f.Fuzz(func(t *testing.T, stderr, banner string, debug bool) {
		kind := kindOf(stderr, debug)
		withBanner := kindOf(strings.ReplaceAll(banner, "\r", "")+"\n"+stderr, debug)
		if kind < NoAnswer || kind > AccountRefused || withBanner != kind {
			t.Errorf("got kind %d, and %d with the banner", kind, withBanner)
		}
	})
}
