package filediff

import (
	"fmt"
	"strings"
	"testing"
)

func TestHideSecrets(t *testing.T) {
	for line, want := range map[string]string{
		"-password=hunter2 token=abc":                   "-password=(hidden)",
		`-{"password": "hunter2", "api_key": "abc"}`:    `-{"password": (hidden)`,
		"-a NOPASSWD: /bin/x password=hunter2":          "-a NOPASSWD: /bin/x password=(hidden)",
		"-password=hunter2 NOPASSWD: /bin/x":            "-password=(hidden)",
		"-password=${secret:db}hunter2":                 "-password=(hidden)",
		"+password=${secret:db} token=abc":              "+password=${secret:db} token=(hidden)",
		"+url = postgres://app:${secret:db|url}@db/app": "",
		"+host=db password=${secret:db} port=5432":      "",
		"+pwd = ${secret:db}\r":                         "",
		"+Pin: release n=backports":                     "",
		"-Pin: version 1.2*":                            "",
		`+Pin: origin "repo.example.org"`:               "",
		"+Pin-Priority: 1001":                           "",
		"+Pin: 1234 5678":                               "+Pin: (hidden)",
		"+password:":                                    "",
	} {
		if want == "" {
			want = line
		}
		got := []string{line}
		if HideSecrets(got); got[0] != want {
			t.Errorf("%q: got %q, want %q", line, got[0], want)
		}
	}
}

func TestDistantEditsAreTwoHunks(t *testing.T) {
	var long strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&long, "key%d = 1\n", i)
	}
	edited := strings.NewReplacer("key10 = 1", "key10 = 2", "key9990 = 1", "key9990 = 2").Replace(long.String())
	got := Between([]byte(long.String()), []byte(edited))
	const hunkLines = 1 + 3 + 2 + 3 // the header, and the edit with its context
	if len(got) != 2*hunkLines {
		t.Errorf("the diff has %d lines", len(got))
	}
}
