package jail

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/backend/program"
)

// TestMain lets the test program serve as a query that connects to an address and prints what it receives.
func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == "supervised" {
		fmt.Print(queryBelowAListener())
		return
	}
	asksFromDomains := len(os.Args) == 3 && os.Args[1] == "domains"
	if asksFromDomains {
		err := queryFromSeparateDomains(os.Args[0], os.Args[2])
		if err != nil {
			fmt.Print(err)
		}
		return
	}
	if len(os.Args) != 4 || os.Args[1] != "dial" {
		os.Exit(m.Run())
	}
	conn, err := net.Dial(os.Args[2], os.Args[3])
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	_, _ = io.Copy(os.Stdout, conn)
}

func query(t *testing.T, socket string, argv ...string) program.Result {
	t.Helper()
	result, err := Runner{}.Query(t.Context(), program.Command{Argv: argv}, socket)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestAQueryCannotWrite(t *testing.T) {
	t.Run("as the kernel allows", attemptWrites)
	landlock = func() error { return errors.ErrUnsupported }
	defer func() { landlock = forbidWrites }()
	t.Run("without Landlock", attemptWrites)
}

func attemptWrites(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, []byte("old"), 0o644); err != nil {
		t.Fatal(err)
	}
	state := func() program.Result {
		return query(t, "", "/bin/sh", "-ec", "cd "+dir+"; cat file; stat -c '%n %a %u %y %z' . *")
	}
	before := state()
	if before.Exit != 0 || !strings.HasPrefix(before.Output, "old") {
		t.Fatalf("a query cannot read: %+v", before)
	}
	for _, attempt := range []string{"echo new >file", "echo new >>file", "echo >new", "truncate -s 0 file", "chmod 600 file", "chown 1 file",
		"touch file", "rm file", "mv file new", "ln file new", "ln -s file new", "mkdir new", "mkfifo new", "kill -0 $PPID"} {
		if result := query(t, "", "/bin/sh", "-c", "cd "+dir+"; "+attempt); result.Exit == 0 {
			t.Errorf("%s succeeded", attempt)
		}
	}
	if after := state(); after != before {
		t.Errorf("got %+v, want %+v", after, before)
	}
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Errorf("the caller is confined too: %v", err)
	}
}

func listen(t *testing.T, network, address string) string {
	t.Helper()
	l, err := net.Listen(network, address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			fmt.Fprint(conn, "hello")
			conn.Close()
		}
	}()
	return l.Addr().String()
}

func TestAQueryReachesOnlyItsSocket(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	own := listen(t, "unix", dir+"/own")
	other := listen(t, "unix", dir+"/other")
	port := listen(t, "tcp", "127.0.0.1:0")
	if result := query(t, own, self, "dial", "unix", own); result.Output != "hello" {
		t.Errorf("its own socket: %+v", result)
	}
	for _, c := range [][3]string{{"", "unix", own}, {own, "unix", other}, {own, "tcp", port}, {own, "udp", port}} {
		if result := query(t, c[0], self, "dial", c[1], c[2]); result.Exit != 1 || result.Output != "" {
			t.Errorf("%v: %+v", c, result)
		}
	}
	if result := query(t, dir+"/gone", self, "dial", "unix", dir+"/gone"); result.State != program.Stopped {
		t.Errorf("without a server: %+v", result)
	}
}

func TestAMissingProgramAndTooMuchOutput(t *testing.T) {
	if result := query(t, "", t.TempDir()+"/program"); result.State != program.Missing {
		t.Errorf("got %+v", result)
	}
	_, err := Runner{}.Query(t.Context(), program.Command{Argv: []string{"/usr/bin/head", "-c", "17000000", "/dev/zero"}}, "")
	if err == nil || !strings.Contains(err.Error(), "more than 16 MiB") {
		t.Errorf("got %v", err)
	}
}

func TestAScriptWhoseClientIsNotInstalled(t *testing.T) {
	dir := t.TempDir()
	up := listen(t, "unix", dir+"/up")
	for _, shell := range []string{"/bin/sh", "/bin/bash"} {
		for _, c := range []struct{ socket, script, want string }{
			{dir + "/down", "no-such-client | sed s/a/b/", program.Stopped},
			{dir + "/down", "echo | no-such-client", program.Stopped},
			{up, "no-such-client | sed s/a/b/", program.Missing},
			{"", "no-such-client | sed s/a/b/", program.Missing},
			{"", "/no/such/client", program.Missing},
			{"", "no-such-client || echo fallback", program.Answered},
			{"", "echo key: not found >&2; exit 1", program.Answered},
			{up, "true", program.Answered},
		} {
			if result := query(t, c.socket, shell, "-c", c.script); result.State != c.want {
				t.Errorf("%s %+v: got %+v", shell, c, result)
			}
		}
	}
}

// queryBelowAListener gives the process a listener, as a container manager does, and returns the error of a query with a socket.
func queryBelowAListener() error {
	instructions := verdict(allow)
	filter := unix.SockFprog{Len: 1, Filter: &instructions[0]}
	const everyThread = unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH
	runtime.LockOSThread()
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	_, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, everyThread|unix.SECCOMP_FILTER_FLAG_NEW_LISTENER, uintptr(unsafe.Pointer(&filter)))
	if errno != 0 {
		return errno
	}
	_, err := Runner{}.Query(context.Background(), program.Command{Argv: []string{"/bin/true"}}, "/no/such/socket")
	return err
}

func TestARefusalNamesTheOtherListener(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	output, err := exec.Command(self, "supervised").CombinedOutput()
	if err != nil || !strings.Contains(string(output), "was not run") || !strings.Contains(string(output), "already runs below another") {
		t.Errorf("%v: %s", err, output)
	}
}
