package remote

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/util/poll"
)

// execHost is this machine behind scripts that play ssh and sudo. Commands run in dir.
type execHost struct {
	*Client
	dir string
}

func newExecHost(t *testing.T) execHost {
	dir := t.TempDir()
	put(t, dir+"/ssh", "#!/bin/sh\ncd "+dir+"; for command; do :; done; printf %s \"$command\" >login\n"+
		"printf 'a greeting'; echo a banner >&2; exec ${SHELL:-sh} -c \"$command\"\n")
	put(t, dir+"/id", "#!/bin/sh\necho 1000\n")
	put(t, dir+"/sudo", "#!/bin/sh\nprintf %s \"$3\" >&2; shift 4; read -r password\n"+
		"[ \"$password\" = right ] || exit 1; exec env AS=root \"$@\"\n")
	t.Cleanup(func() { os.Remove(dir + "/login") }) // it ends untilTheEnd

	return execHost{&Client{
		Env: []string{"PATH=" + dir + ":/usr/bin:/bin"}, ConnectTimeout: time.Minute, Timeout: 5 * time.Minute,
		Programs: &Programs{Self: dir + "/ssh"}, Password: func(string) (string, error) { return "right", nil },
	}, dir}
}

// untilTheEnd is a command that runs as long as the test.
const untilTheEnd = "while [ -e login ]; do sleep .1; done"

func (h execHost) exec(ctx context.Context, e Exec) (Executed, error) {
	return h.Exec(ctx, &Target{Destination: "mock.invalid", Progress: func(string) {}}, e)
}

func script(text string) Exec { return Exec{Argv: []string{"sh", "-c", text}} }

func TestArgumentsArriveAsTheyWereTyped(t *testing.T) {
	for _, shell := range []string{"sh", "bash", "tcsh"} {
		t.Run(shell, func(t *testing.T) { testArguments(t, shell) })
	}
}

func testArguments(t *testing.T, loginShell string) {
	path, err := exec.LookPath(loginShell)
	if err != nil {
		t.Skip("needs " + loginShell)
	}
	h := newExecHost(t)
	h.Env = append(h.Env, "SHELL="+path)

	args := []string{"", "a b", "it's", `"q"`, "$HOME", "$(id)", "`id`", "*", "~", "{a,b}", "a\nb\n", `\n\`, "!!", "#",
		"; exit", "}", "%s", "-n", "A=b", "\t\x1b", "é\x81\x88\xff", strings.Repeat("long ", 20000)}
	for _, sudo := range []bool{false, true} {
		got, err := h.exec(t.Context(), Exec{Argv: append([]string{"printf", `%s\0`}, args...), Sudo: sudo})
		if want := strings.Join(args, "\x00") + "\x00"; err != nil || string(got.Output) != want {
			t.Errorf("sudo %t: got %.300q, %v", sudo, got.Output, err)
		}

		login, _ := os.ReadFile(h.dir + "/login")
		if strings.ContainsAny(string(login), "\\!\n") || strings.Contains(string(login), "printf") {
			t.Errorf("csh or fish would misread %q", login)
		}
	}
}

func TestACommandsOutputAndExitCode(t *testing.T) {
	input := strings.Repeat("a line\x00\n", 100000)
	for name, c := range map[string]struct {
		Exec
		output string
		exit   int
	}{
		"nothing":                {script(":"), "", 0},
		"both streams in order":  {script("echo a; echo b >&2; printf c; exit 3"), "a\nb\nc", 3},
		"the exit code of ssh":   {script("echo; exit 255"), "\n", 255},
		"a program, no builtin":  {Exec{Argv: []string{"echo", `a\nb`}}, `a\nb` + "\n", 0},
		"no input":               {Exec{Argv: []string{"cat"}}, "", 0},
		"input":                  {Exec{Argv: []string{"cat"}, Input: []byte(input)}, input, 0},
		"input that is not read": {Exec{Argv: []string{"true"}, Input: []byte(strings.Repeat("echo no\n", 100000))}, "", 0},
		"input after a password": {Exec{Argv: []string{"sh"}, Input: []byte("echo $AS"), Sudo: true}, "root\n", 0},
		"no sudo unless asked":   {script("echo $AS"), "\n", 0},
		"the largest output":     {script("head -c 4194304 /dev/zero"), string(make([]byte, maxExecOutput)), 0},
		"a background process":   {script(untilTheEnd + " & echo left"), "left\n", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got, err := newExecHost(t).exec(t.Context(), c.Exec)
			if err != nil || *got.Exit != c.exit || string(got.Output) != c.output {
				t.Errorf("got %.100q, %v, %v", got.Output, got.Exit, err)
			}
		})
	}
}

// ps and the log of sudo show the marker of the login.
func TestTheMarkerOfTheLoginDoesNotEndACommand(t *testing.T) {
	got, err := newExecHost(t).exec(t.Context(), script(`echo "$(grep -o 'gyrum-.*' login) 0"; exit 4`))
	if err != nil || *got.Exit != 4 || !strings.HasPrefix(string(got.Output), "gyrum-") {
		t.Errorf("got %q, %v", got.Output, err)
	}
}

func TestAHugeOutputIsCutButTheCommandFinishes(t *testing.T) {
	got, err := newExecHost(t).exec(t.Context(), script("head -c 70M /dev/zero && exit 7"))
	if !errors.Is(err, errOutputIsCut) || *got.Exit != 7 || len(got.Output) != maxExecOutput {
		t.Errorf("got %d bytes, %v", len(got.Output), err)
	}
}

func TestACommandMayBeSilentForLongerThanALogin(t *testing.T) {
	t.Parallel()
	h := newExecHost(t)
	l, _, err := h.connect(t.Context(), &Target{Destination: "mock.invalid", loginCommand: Exec{}.loginCommand})
	if err != nil {
		t.Fatal(err)
	}
	defer l.close()

	if _, err := script(":").run(l); err != nil || l.patience < 24*time.Hour {
		t.Errorf("the login has waited for %s: %v", l.patience, err)
	}
}

func TestATimeoutEndsTheWait(t *testing.T) {
	t.Parallel()
	h := newExecHost(t)
	h.Timeout = time.Second
	got, err := h.exec(t.Context(), script(`trap "" TERM HUP PIPE; `+untilTheEnd))
	if err == nil || !strings.Contains(err.Error(), "no result within --timeout 1s") || got.Exit != nil {
		t.Errorf("got %v, %v", got.Exit, err)
	}
}

func TestAnInterruptKeepsTheOutputAndStartsNothing(t *testing.T) {
	t.Parallel()
	h := newExecHost(t)
	ctx, interrupt := context.WithCancel(t.Context())
	go func() {
		defer interrupt()
		if !poll.Until(func() bool { _, err := os.Stat(h.dir + "/printed"); return err == nil }) {
			t.Error("the command has not started")
		}
	}()

	// The output is larger than a pipe, so its beginning has been read when the file appears.
	got, err := h.exec(ctx, script("echo begun; head -c 2M /dev/zero; : >printed; "+untilTheEnd))
	if !errors.Is(err, errMayRun) || got.Exit != nil || !strings.HasPrefix(string(got.Output), "begun\n") {
		t.Errorf("got %.20q, %v", got.Output, err)
	}

	os.Remove(h.dir + "/login")
	_, err = h.exec(ctx, script(":"))
	if _, noLogin := os.Stat(h.dir + "/login"); err == nil || errors.Is(err, errMayRun) || noLogin == nil {
		t.Errorf("a host is contacted after the interrupt: %v", err)
	}
}

func TestOnlyAStartedCommandMayHaveRun(t *testing.T) {
	h := newExecHost(t)
	if got, err := h.exec(t.Context(), script("kill -9 $PPID")); !errors.Is(err, errMayRun) || got.Exit != nil {
		t.Errorf("a lost login: %v", err)
	}

	h.Password = func(string) (string, error) { return "wrong", nil }
	if _, err := h.exec(t.Context(), Exec{Argv: []string{"true"}, Sudo: true}); err == nil || errors.Is(err, errMayRun) {
		t.Errorf("a wrong password: %v", err)
	}
}
