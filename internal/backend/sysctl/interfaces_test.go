package sysctl

import (
	"io/fs"
	"path"
	"strings"
	"testing"
)

func TestShadowed(t *testing.T) {
	for _, c := range [][4]string{
		{"net/ipv4/conf/all/rp_filter", "1", "rp_filter=2", "declare net.ipv4.conf.eth0/1.rp_filter too"},
		{"net/ipv4/conf/all/rp_filter", "1", "rp_filter=0", ""},
		{"net/ipv4/conf/all/send_redirects", "0", "send_redirects=1", "on eth0.1,"},
		{"net/ipv4/conf/all/accept_redirects", "0", "accept_redirects=1 forwarding=1", ""},
		{"net/ipv4/conf/all/accept_source_route", "0", "accept_source_route=1", ""},
		{"net/ipv4/conf/all/proxy_arp", "0", "proxy_arp=1", ""}, // it is declared
		{"net/ipv4/ip_forward", "0", "forwarding=1", "eth0/1.forwarding"},
		{"net/ipv6/conf/all/disable_ipv6", "1", "disable_ipv6=0", "eth0/1.disable_ipv6"},
		{"net/ipv6/conf/all/accept_ra", "0", "accept_ra=1", "eth0/1.accept_ra"},
		{"net/ipv6/conf/all/accept_ra", "0", "accept_ra=1 disable_ipv6=1", ""},
	} {
		_, got := network{
			glob: func(p string) ([]string, error) {
				return []string{path.Dir(p) + "/default", path.Dir(p) + "/eth0.1", path.Dir(p) + "/lo"}, nil
			},
			read: func(p string) ([]byte, error) {
				if _, value, has := strings.Cut(" "+c[2], " "+path.Base(p)+"="); has {
					return []byte(value[:1] + "\n"), nil
				}
				return nil, fs.ErrNotExist
			},
			declared: func(key string) bool { return key == "net/ipv4/conf/eth0.1/proxy_arp" },
		}.shadowed(c[0], c[1])
		if !strings.Contains(got, c[3]) || c[3] == "" && got != "" {
			t.Errorf("%q: %q", c, got)
		}
	}
}

func TestOnlyACertainValueOfAnInterfaceIsAProblem(t *testing.T) {
	for _, c := range []struct {
		scope, name      string
		want             int64
		hasDefault, isIt bool
	}{
		{"net/ipv4/conf", "rp_filter", 1, true, true},
		{"net/ipv4/conf", "send_redirects", 0, false, true},
		{"net/ipv4/conf", "send_redirects", 0, true, false},
		{"net/ipv6/conf", "accept_ra", 0, true, true},
		{"net/ipv6/conf", "accept_ra", 2, false, false},
		{"net/ipv6/conf", "disable_ipv6", 1, true, true},
		{"net/ipv6/conf", "disable_ipv6", 0, false, false},
	} {
		h := network{declared: func(string) bool { return c.hasDefault }}
		if h.isDefeated(c.scope, c.name, c.want) != c.isIt {
			t.Errorf("%+v: got the opposite", c)
		}
	}
}
