package mysqluser

import (
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/plugins/guest"
)

func TestWhyClientsDoNotGetAnAccount(t *testing.T) {
	other := func(host string) login { return login{name: "app", host: host, standing: "other"} }
	declared := func(host, credential string) login {
		return login{name: "app", host: host, standing: "declared", credential: credential}
	}
	for _, c := range []struct {
		host            string
		rival           login
		socket, noNames bool
		want            string
	}{
		{host: "%", rival: other("localhost"), want: "from localhost"},
		{host: "%", rival: other("10.0.0.5"), want: "from 10.0.0.5"},
		{host: "%", rival: other("web1.example.com"), want: "from web1.example.com"},
		{host: "%", rival: other("web1.example.com"), noNames: true},
		{host: "%", rival: other("10.0.0.0/8")},
		{host: "%", rival: other("10.0.0")},
		{host: "%", rival: login{host: "localhost", standing: "other"}, want: "anonymous"},
		{host: "%", rival: login{host: "%", standing: "other"}},
		{host: "%", rival: login{name: "app", host: "localhost", standing: "system"}},
		{host: "%", rival: declared("localhost", "2")},
		{host: "%", rival: other("10.0.0.5"), socket: true},
		{host: "localhost", rival: other("%")},
		{host: "localhost", rival: other("127.0.0.1")},
		{host: "127.0.0.1", rival: other("localhost"), want: "from 127.0.0.1"},
		{host: "127.0.0.1", rival: other("localhost"), noNames: true},
		{host: "127.0.0.1", rival: login{host: "localhost", standing: "other"}},
		{host: "127.0.0.1", rival: declared("localhost", "1")},
		{host: "127.0.0.1", rival: declared("localhost", "2"), want: "declare both alike"},
		{host: "::1", rival: other("localhost"), want: "from ::1"},
		{host: "10.%", rival: other("10.0.5.%"), want: "from 10.0.5.1"},
		{host: "10.0.5.%", rival: other("10.%")},
		{host: "10.0.5.%", rival: other("10.0.6.%")},
		{host: "10.0.5.%", rival: other("10.0.0.0/255.255.0.0"), want: "from 10.0.5.1"},
		{host: "10.0.5.%", rival: other("localhost")},
		{host: "10.0.0.0/255.0.0.0"},
		{host: "10.1.0.0/16", want: "write 10.1.0.0/255.255.0.0"},
		{host: "10.0.0.1/255.0.0.0", want: "write 10.0.0.0/255.0.0.0"},
		{host: "0.0.0.0/0.0.0.0", want: "pattern"},
		{host: "2001:db8::/32", want: "pattern"},
		{host: "10.0.0", want: "four numbers"},
		{host: "10.0.0.010", want: "leading zeros"},
		{host: "0.0.0.0", want: "write %"},
		{host: "::", want: "write %"},
		{host: "255.255.255.255", want: "broadcast"},
		{host: "10.0.0.1:3306", want: "no port"},
		{host: "localhost:3306", want: "no port"},
		{host: "%:3306", want: "no port"},
		{host: "::ffff:10.0.0.1", want: "not the IPv6 address"},
		{host: "2001:db8:1", want: "not the IPv6 address"},
		{host: "10.0.0.1-10.0.0.9", want: "none has that form"},
		{host: "10.0.0.x", want: "none has that form"},
		{host: "192.1688.%", want: "none has that form"},
		{host: "10.0.0.1_"},
		{host: "1a.example.com"},
		{host: "2001:%"},
		{host: "2001:db8::1"},
		{host: "2001:db8:0:1:1:1:1:1"},
		{host: "2001:db8:0:0:1:%"},
		{host: "2001:0db8::1", want: "shortest"},
		{host: "0:0:0:0:0:0:0:1", want: "shortest"},
		{host: "web1.example.com"},
		{host: "web1.example.com", noNames: true, want: "skip_name_resolve"},
		{host: "%.example.com", noNames: true, want: "skip_name_resolve"},
		{host: "localhost", noNames: true},
		{host: "127.0.0.1", socket: true, want: "only through the socket"},
	} {
		own := declared(c.host, "1")
		own.methods = []string{passwordMethod}
		got := server{resolvesNames: !c.noNames}.
			obstacle(guest.Object().With("socket", guest.Bool(c.socket)), own, []login{c.rival}).Text
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func FuzzHosts(f *testing.F) {
	f.Add("10.%.1_", "10.0.0.12")
	f.Add("10.0.0.0/255.0.0.0", "::1")
	f.Add("%a%b", "/")
	isHost := regexp.MustCompile(`^[a-z0-9_.:%/-]{0,60}$`)
	f.Fuzz(func(t *testing.T, host, other string) {
		server{resolvesNames: true}.obstacle(guest.Record("password", "x"), login{host: host}, []login{{host: other}})
		if !isHost.MatchString(host) || !isHost.MatchString(other) {
			return
		}
		pattern := strings.NewReplacer("%", ".*", "_", ".").Replace(regexp.QuoteMeta(host))
		if want := regexp.MustCompile("^" + pattern + "$").MatchString(other); like(host, other) != want {
			t.Errorf("like(%q, %q) is not %t", host, other, want)
		}
	})
}
