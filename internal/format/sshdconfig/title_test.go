package sshdconfig

import (
	"slices"
	"testing"
)

func TestListenerOptions(t *testing.T) {
	for title, want := range map[string][]string{
		"sshd: /usr/sbin/sshd -D [listener] 0 of 10-100 startups":                       {"-D"},
		"sshd: /usr/sbin/sshd -Df /etc/x -o AuthorizedKeysFile a b -oX=\" [listener] 0": {"-Df", "/etc/x", "-o", "AuthorizedKeysFile a b", "-o", `X="`},
		"sshd: ann [priv]": nil,
	} {
		if options, listens := ListenerOptions(title); listens != (want != nil) || !slices.Equal(words(options), want) {
			t.Errorf("%s: %s, %v", title, options, listens)
		}
	}
}

func FuzzListenerOptions(f *testing.F) {
	f.Add("-D -o AuthorizedKeysFile /etc/%u -f /etc/x")
	f.Fuzz(func(t *testing.T, arguments string) {
		options, listens := ListenerOptions("sshd: sshd " + arguments + " [listener]")
		if _, err := Load(Source{Read: func(string) ([]byte, error) { return nil, nil }}, options, "ann"); !listens || err != nil {
			t.Errorf("%q: %v, %v", options, listens, err)
		}
	})
}
