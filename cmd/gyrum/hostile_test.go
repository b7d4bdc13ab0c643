//go:build linux

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"gyrum.ai/internal/util/built"
)

// evil has an escape sequence, control characters of both sets, marks that change the writing direction, and bytes that are not
// UTF-8. It can be a file name.
const evil = "a\x1b]0;x\a\r\b\x7f\u0080\u009b31m\u202e\u2066\u2028\xff\x9b"

// onlyVisible runs the program and checks that nothing but text and line feeds leaves it.
func onlyVisible(t *testing.T, dir string, args ...string) {
	t.Helper()
	cmd := exec.Command("gyrum", append([]string{"--state-dir=" + filepath.Join(dir, "state")}, args...)...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GYRUM_CATALOG=", "HOME="+dir, "XDG_CACHE_HOME="+filepath.Join(dir, "cache"))
	out, _ := cmd.CombinedOutput() // most of these calls fail, with a message
	if len(out) == 0 && cmd.ProcessState.ExitCode() != 0 {
		t.Errorf("%q fails without a message", args)
	}
	for i := 0; i < len(out); {
		r, n := utf8.DecodeRune(out[i:])
		if r != '\n' && (!strconv.IsPrint(r) || r == utf8.RuneError && n == 1) {
			t.Errorf("%q lets %q through: %.200q", args, out[i:i+n], out[max(0, i-60):])
			return
		}
		i += n
	}
}

// Every command gets the text as its argument and as the value of each of its flags.
func TestNoArgumentControlsTheTerminal(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts the program for every flag")
	}
	root := newRootCmd(testProgram())
	var visit func(cmd *cobra.Command, path []string)
	visit = func(cmd *cobra.Command, path []string) {
		onlyVisible(t, t.TempDir(), append(path, evil)...)
		cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
			onlyVisible(t, t.TempDir(), append(path, fmt.Sprintf("--%s=%s", f.Name, evil))...)
		})
		for _, c := range cmd.Commands() {
			visit(c, append(path[:len(path):len(path)], c.Name()))
		}
	}
	visit(root, nil)
	root.PersistentFlags().VisitAll(func(f *pflag.Flag) {
		for _, command := range []string{"check", "validate", "history", "explain"} {
			onlyVisible(t, t.TempDir(), command, fmt.Sprintf("--%s=%s", f.Name, evil))
		}
	})
}

// A catalog, its files, the host's files, the journal and a tape have the text wherever it can stand.
func TestNothingThatIsReadControlsTheTerminal(t *testing.T) {
	built.NeedModules(t)
	dir := t.TempDir()
	catalog, state, host := filepath.Join(dir, "c"+evil), filepath.Join(dir, "state"), filepath.Join(dir, "h"+evil)
	write := func(name, text string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	visible := strings.ToValidUTF8(evil, "") // a manifest is UTF-8
	quoted := strconv.QuoteToASCII(visible)
	here := strconv.QuoteToASCII(strings.ToValidUTF8(host, ""))
	account := fmt.Sprintf("owner: %q, group: %q", strconv.Itoa(os.Getuid()), strconv.Itoa(os.Getgid()))
	write(filepath.Join(catalog, "hosts/web.yaml"), "name: web\nroles: [site]\ndescription: "+quoted+"\n")
	write(filepath.Join(catalog, "hosts", evil+".yaml"), "name: "+quoted+"\nroles: ["+quoted+"]\n"+quoted+": 1\n")
	write(filepath.Join(catalog, "host-roles/site.yaml"), "role: site\nversion: 1\ndescription: "+quoted+"\nresources:\n"+
		"  - {type: directory, path: "+here+", mode: \"0700\", "+account+"}\n"+
		"  - {type: file, path: "+here[:len(here)-1]+"/f\", content: "+quoted+", "+account+"}\n"+
		"  - {type: env, path: "+here[:len(here)-1]+"/e\", vars: {A: "+quoted+"}, "+account+"}\n"+
		"  - {type: symlink, path: "+here[:len(here)-1]+"/l\", target: "+quoted+", "+account+"}\n"+
		"  - {type: command, id: \"command:x\", run: "+strconv.QuoteToASCII("printf '%s' '"+visible+"'; false")+", idempotent: false, reason: "+quoted+"}\n")
	write(filepath.Join(catalog, "tests", evil+".yaml"), quoted+": 1\n")
	write(filepath.Join(catalog, "plugins", evil, "plugin.cue"), "plugin: {type: "+quoted+"}\n")
	write(filepath.Join(strings.ToValidUTF8(host, ""), "f"), evil)
	write(filepath.Join(strings.ToValidUTF8(host, ""), "e"), "A="+evil+"\n"+visible+"=1\n")
	common := []string{"--catalog", catalog, "--state-dir", state, "--cache-dir", scriptCache(t), "--host", "web"}
	for _, args := range [][]string{
		{"validate"}, {"lint"}, {"test"}, {"plugin", "list"}, {"plugin", "verify"}, {"lock"},
		{"check", "--diff", "-v"}, {"check", "--save", "--record", filepath.Join(dir, evil+".tape")}, {"show", "last"},
		{"explain", "file:" + strings.ToValidUTF8(host, "") + "/f"}, {"replay", filepath.Join(dir, evil+".tape")},
		{"check", "--replay", filepath.Join(dir, evil+".tape")}, {"tape", "cat", filepath.Join(dir, evil+".tape")},
		{"apply"}, {"apply", "--auto-confirm"}, {"apply", "--auto-confirm", "-v"},
		{"show", "last"}, {"show", "last#0"}, {"show", "last#1"}, {"history"}, {"history", "verify"}, {"events"},
	} {
		onlyVisible(t, dir, append(args, common...)...)
		for _, format := range []string{"json", "sarif", "github"} {
			if format == "json" || args[0] == "validate" || args[0] == "lint" {
				onlyVisible(t, dir, append(append(args, common...), "-o", format)...)
			}
		}
	}
	if _, err := os.Lstat(filepath.Join(strings.ToValidUTF8(host, ""), "l")); err != nil {
		t.Errorf("the catalog was not applied, so this test shows little: %v", err)
	}
}
