package placeholder

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

var awkward = []string{`Made\Up77`, `it's "a" b`, `dump-%H%M 100%`, `$HOME ${a} $(b) ;`, ";", "a\nb\\", `\d+ \'`, "é\t#"}

func expanded(t *testing.T, text, value string) string {
	t.Helper()
	out, err := Expand(text, map[string]string{"a": value}, "")
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func run(t *testing.T, program string, args ...string) string {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		t.Skip("needs " + program)
	}
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), "SYSTEMD_LOG_LEVEL=debug")
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%q: %v", args, err)
	}
	return string(out)
}

func TestTheShellGetsTheValue(t *testing.T) {
	for _, value := range awkward {
		if got := run(t, "sh", "-c", expanded(t, "printf '<%s>' ${secret:a|shell}", value)); got != "<"+value+">" {
			t.Errorf("%q arrives as %q", value, got)
		}
		if got := run(t, "sh", "-c", expanded(t, `printf '<%s>' "${secret:a|double_quoted}"`, value)); got != "<"+value+">" {
			t.Errorf("%q arrives in double quotes as %q", value, got)
		}
		if got := run(t, "perl", "-e", expanded(t, "print '${secret:a|single_quoted}'", value)); got != value {
			t.Errorf("%q arrives in single quotes as %q", value, got)
		}
	}
}

func TestSQL(t *testing.T) {
	for filter, want := range map[string]string{SQL: `a\\b''c\"\n`, StandardSQL: "a\\b''c\"\n"} {
		if got := Escape("a\\b'c\"\n", filter); got != want {
			t.Errorf("%s: %q, want %q", filter, got, want)
		}
	}
}

// systemd-analyze prints the settings as systemd has parsed them.
func TestSystemdGetsTheValue(t *testing.T) {
	for _, value := range awkward {
		unit := filepath.Join(t.TempDir(), "a.service")
		text := "[Service]\nEnvironment=\"A=${secret:a|systemd}\" \\\n B=${secret:a|systemd}\nExecStart=/bin/true ${secret:a|systemd}\n"
		if err := os.WriteFile(unit, []byte(expanded(t, text, value)), 0o644); err != nil {
			t.Fatal(err)
		}
		dump := run(t, "systemd-analyze", "verify", "--man=no", unit)
		for _, name := range []string{"A", "B"} {
			if !strings.Contains(dump, "Environment: "+name+"="+value+"\n") {
				t.Errorf("%q does not arrive in %s", value, name)
			}
		}
		_, command, _ := strings.Cut(dump, "Command Line: ")
		command, _, _ = strings.Cut(command, "\n")
		// It quotes the argument for a shell, and prints it before it turns $$ into $.
		argument := strings.ReplaceAll(strings.TrimPrefix(command, "/bin/true "), `\$\$`, "$")
		if got, _ := strconv.Unquote(argument); got != value {
			t.Errorf("%q arrives as the argument %s", value, argument)
		}
	}
}

func TestSettingsWithoutEscapes(t *testing.T) {
	if got := expanded(t, "Description=${secret:a|systemd}", `a "b" \d $c 5%`); got != `Description=a "b" \d $c 5%%` {
		t.Error(got)
	}
	if got := expanded(t, "ExecStart=/a ${secret:a|systemd}", `$b %i ;`); got != `ExecStart=/a $$b\s%%i\s\x3b` {
		t.Error(got)
	}
	for _, value := range []string{"hunter2\nUser=root", `hunter2\`} {
		if _, err := Expand("Description=${secret:a|systemd}", map[string]string{"a": value}, ""); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: %v", value, err)
		}
	}
}
