package dryrun

import (
	"bytes"
	"encoding/base64"
	"strings"
	"testing"

	"gyrum.ai/app/rehearse/hostscan"
)

// listChange returns the report for a command that changed one file. The content "" is a missing file.
func listChange(path, mode, before, after string, foreign bool) string {
	entry := func(content string) hostscan.Entry {
		if content == "" {
			return hostscan.Entry{}
		}
		return hostscan.Entry{Kind: hostscan.Regular, Mode: mode, Digest: content, Size: int64(len(content))}
	}
	files := map[string]hostscan.Entry{path: entry(after)}
	r := &Recording{After: hostscan.State{Files: files}, Contents: map[string][]byte{path: []byte(after)},
		Phases: []*Phase{{Files: files, Attribution: hostscan.Attribution{Foreign: map[string]bool{path: foreign}}}}}
	l := listing{Recording: r, Command: Command{Diff: true}, content: func(string) string { return before }, machine: func(p string) hostscan.Entry {
		if p == path {
			return entry(before)
		}
		if p == "/etc" || p == "/var" || p == "/var/lib" {
			return hostscan.Entry{Kind: hostscan.Directory, Mode: "0755"}
		}
		return hostscan.Entry{}
	}}
	return strings.Join((&DryRun{Changes: l.changes()}).Lines(), "\n")
}

func TestADiffShowsNoSecret(t *testing.T) {
	for _, c := range [][2]string{
		{"0600", "hunter22\n"}, {"0644", "password = hunter22\n"}, {"0644", "requirepass hunter22\n"}, {"0644", "url postgres://u:hunter22@db/a\n"},
		{"0644", "mysql -phunter22 token=abc1\n"}, {"0644", "-----BEGIN PRIVATE KEY-----\nhunter22\n"},
	} {
		for _, got := range []string{listChange("/etc/a", c[0], "", c[1], false), listChange("/etc/a", c[0], c[1], "", false), listChange("/etc/a", c[0], c[1], c[1]+"x\n", false)} {
			if strings.Contains(got, "hunter22") || !strings.Contains(got, "file /etc/a") {
				t.Errorf("%q:\n%s", c, got)
			}
		}
	}
	if got := listChange("/etc/a", "0644", "a 1\n", "a 2\n", false); !strings.Contains(got, "-a 1\n      +a 2") {
		t.Errorf("an ordinary change:\n%s", got)
	}
}

func TestADiffHidesCredentialsWithoutAName(t *testing.T) {
	for path, content := range map[string]string{"/etc/.pgpass": "db:5432:*:app:hunter22\n", "/etc/sasl_passwd": "[mail]:587 app:hunter22\n",
		"/etc/config.json": `{"auths":{"r":{"auth":"hunter22dXNlcg=="}}}` + "\n", "/etc/a.yml": "db:\n  password: |\n    hunter22\n"} {
		if got := listChange(path, "0644", "", content, false); strings.Contains(got, "hunter22") {
			t.Error(got)
		}
	}
}

func TestNoChangeOfAFileIsSilent(t *testing.T) {
	for _, c := range [][4]string{
		{"/var/log/a", "x", "y", "files in /var/log: 1"},
		{"/var/backups/shop.sql", "x", "", "- file /var/backups/shop.sql"},
		{"/var/lib/db/a", "x", "", "files in /var/lib/db: 1 of a running service"},
		{"/etc/rc2.d/S01a", "", "x", "files that tools generate: 1"},
		{"/etc/a", "x", "y", "~ file /etc/a: different content"},
		{"/etc/a", "x", "x", "changed no file"},
	} {
		if got := listChange(c[0], "0644", c[1], c[2], true); !strings.Contains(got, c[3]) {
			t.Errorf("%q:\n%s", c, got)
		}
	}
}

func FuzzStreams(f *testing.F) {
	f.Add([]byte("a\n\x00e\tb"), uint8(3))
	f.Fuzz(func(t *testing.T, text []byte, size uint8) {
		var stdout, stderr bytes.Buffer
		s := &streams{stdout: &stdout, stderr: &stderr}
		encoded := base64.StdEncoding.EncodeToString(text) + "\n"
		for wire := bytes.NewBufferString(stdoutFrame + encoded + "plain\n" + stderrFrame + encoded); wire.Len() > 0; {
			s.Write(wire.Next(int(size) + 1))
		}
		if stdout.String() != string(text) || stderr.String() != "plain\n"+string(text) {
			t.Errorf("%q became %q and %q", text, &stdout, &stderr)
		}
	})
}
