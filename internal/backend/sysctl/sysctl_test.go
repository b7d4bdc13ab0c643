package sysctl

import (
	"strings"
	"testing"
)

func TestWinner(t *testing.T) {
	for text, want := range map[string]string{
		"net.e/1.x=1\n net/e.1/x = 2 \r\n": "2",
		"net.e/1.x=1\nnet.*.x=2":           "1",
		"net.*.x=1\nnet.[!f]*.x=2":         "2",
		"-net.e/1.x\nnet.*.x=2":            "",
		"-net.e/1.x=3\n;net.e/1.x=4":       "3",
		"net.e.1.x=1\nnet.*=2":             "",
	} {
		if got, _ := Winner([]File{{"f", text}}, "net/e.1/x"); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestEqual(t *testing.T) {
	for pair, want := range map[[2]string]bool{{"1\t2", "1  2"}: true, {"0x10", "16"}: true, {"010", "10"}: false, {"1_0", "10"}: false, {"1", "1 2"}: false, {"", "0"}: false} {
		if Equal(pair[0], pair[1]) != want {
			t.Errorf("%q: want %v", pair, want)
		}
	}
}

func FuzzDisable(f *testing.F) {
	f.Add("a.b=2\n-a/b\na.*=3\n# c\na.b = 1")
	f.Fuzz(func(t *testing.T, text string) {
		edited := Disable(text, "a/b", "1")
		if got, _ := Winner([]File{{"own", "a.b=1"}, {"later", edited}}, "a/b"); !Equal(got, "1") {
			t.Errorf("%q wins in %q", got, edited)
		}
		if got := Restore(edited, "a/b"); got != text && !strings.Contains(text, marker("a/b")) {
			t.Errorf("restored %q", got)
		}
	})
}

func TestResetBy(t *testing.T) {
	const own, forward = "net.ipv4.conf.default.forwarding=0\n", "net.ipv4.ip_forward=1\n"
	for text, want := range map[string]string{
		own + forward: "net.ipv4.ip_forward", forward + own: "", own + "net.ipv4.ip_forward=0": "", forward + own + forward: "",
		own + forward + own: "net.ipv4.ip_forward", own + forward + "-net.ipv4.conf.default.forwarding\n" + own: "",
		forward + own + "net.ipv4.conf.all.forwarding=1": "", forward + "net.ipv4.conf.*.forwarding=0": "",
		"net.ipv6.conf.eth0/1.disable_ipv6=0\nnet.ipv6.conf.all.disable_ipv6=1": "net.ipv6.conf.all.disable_ipv6",
		"net.ipv6.conf.eth0/1.disable_ipv6=0\nnet.ipv6.conf.all.disable_ipv6=0": "",
		"net.ipv4.conf.all.accept_redirects=1\n" + forward:                      "net.ipv4.ip_forward",
		"vm.dirty_ratio=5\nvm.dirty_bytes=9000":                                 "vm.dirty_bytes",
	} {
		first, _, _ := strings.Cut(strings.TrimPrefix(text, forward), "\n")
		s := parse(strings.Replace(first, "*", "default", 1))
		if got, _ := ResetBy(s.key, s.value, []File{{"f", text}}); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

func TestACutValueIsNoRewrittenOne(t *testing.T) {
	for _, c := range []struct {
		kept, written string
		want          bool
	}{
		{"5", "5 6", true},
		{"16 2", "0x10  2 3", true},
		{"5", "5", false},
		{"", "5 6", false},
		{"3 4 1 7", "3 4", false},
		{"1004", "1001", false},
		{"8080-8081", "8081,8080", false},
		{"reno cubic", "cubic reno reno", false},
	} {
		got := isCutShort(c.kept, c.written)
		if got != c.want {
			t.Errorf("%q of %q: got %v", c.kept, c.written, got)
		}
	}
}
