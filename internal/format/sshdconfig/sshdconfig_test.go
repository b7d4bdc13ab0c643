package sshdconfig

import (
	"strings"
	"testing"
)

func load(text, options string) (*Config, error) {
	files := map[string]string{"/etc/ssh/sshd_config": text, "/etc/ssh/other": "K other\nMatch User bob\nK bob\n"}
	return Load(Source{
		Read:   func(p string) ([]byte, error) { return []byte(files[p]), nil },
		Glob:   func(p string) ([]string, error) { return []string{p}, nil },
		Groups: func() ([]string, error) { return []string{"ann", "domain users"}, nil },
	}, options, "ann")
}

var cases = []struct{ text, options, want string }{
	{"#K a", "", "default"},
	{"k = a \"b c\" d\\ e # f\r\nK second", "", "a,b c,d e"},
	{"Include other\nK a", "", "other"},
	{"Match User bob\nInclude other", "", "default"},
	{"K a\nMatch User a?n\nK b\nMatch all\nK c", "", "b"},
	{"K a\nMatch User *,!ann\nK b", "", "a"},
	{"Match Group \"domain users\" User=ann\nK b", "", "b"},
	{"Match Group *,!domain*\nK b", "", "default"},
	{"K a\nMatch Address 10.0.0.0/8\nK b\nMatch User bob LocalPort 2\nK c", "", "a|b"},
	{"Match User ann\nK a\nMatch LocalPort 2\nK b", "", "a"},
	{"K a", "-4 -o 'K b'", "b"},
	{"K a", "-f/etc/ssh/other", "other"},
}

func TestPossible(t *testing.T) {
	for _, test := range cases {
		c, err := load(test.text, test.options)
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, s := range c.Possible("k", "default") {
			got = append(got, strings.Join(s.Args, ","))
		}
		if strings.Join(got, "|") != test.want {
			t.Errorf("%q: got %q, want %q", test.text, got, test.want)
		}
	}
	if _, err := load("Include sshd_config", ""); err == nil {
		t.Error("an endless include is accepted")
	}
}

func TestExcluded(t *testing.T) {
	for text, want := range map[string]string{
		"AllowUsers bob": "AllowUsers", "AllowUsers bob\nAllowUsers ann@10.*": "", "DenyUsers ann@10.*": "", "DenyUsers a*": "DenyUsers",
		"AllowGroups sudo": "AllowGroups", "DenyGroups domain?users": "DenyGroups", "AllowUsers bob\nMatch LocalPort 2\nAllowUsers ann": "",
	} {
		c, err := load(text, "")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := c.Excluded(); err != nil || got != want {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}
}

func FuzzLoad(f *testing.F) {
	for _, c := range cases {
		f.Add(c.text, c.options)
	}
	f.Fuzz(func(t *testing.T, text, options string) {
		c, err := load(text, options)
		if err != nil {
			return
		}
		if _, err := c.Excluded(); err != nil || c.Always("k", "a", "a") && c.Always("k", "b", "a") {
			t.Errorf("a keyword always has two values, or %v", err)
		}
	})
}
