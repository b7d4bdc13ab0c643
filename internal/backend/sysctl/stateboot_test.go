package sysctl

import (
	"path"
	"testing"
)

// texts implements Settings.
type texts map[string]string

func (all texts) ReadSettings(file string) ([]byte, error) { return []byte(all[file]), nil }

func (all texts) Glob(pattern string) (found []string, err error) {
	for file := range all {
		if matches, _ := path.Match(pattern, file); matches {
			found = append(found, file)
		}
	}
	return found, nil
}

func TestWhenABootMissesSysctlConf(t *testing.T) {
	const (
		conf     = "net.ipv4.ip_forward=1\nvm.swappiness=7\n"
		repeated = "vm.swappiness = 7\nnet/ipv4/ip_forward = 0x1\n"
		named    = "IPT_SYSCTL=" + ConfPath
		first    = "/etc/sysctl.d/a.conf"
		last     = "/etc/sysctl.d/z.conf"
		ufw      = "/etc/ufw/ufw.conf"
		defaults = "/etc/default/ufw"
	)
	for name, c := range map[string]struct {
		files  texts
		misses bool
	}{
		"alone":                      {texts{ConfPath: conf}, true},
		"without settings":           {texts{ConfPath: "# vm.swappiness=7\n\n; a=1\n"}, false},
		"linked, and overridden":     {texts{ConfPath: conf, first: conf, last: "vm.swappiness=8\n"}, false},
		"with a link that is masked": {texts{ConfPath: conf, first: "", "/usr/lib/sysctl.d/a.conf": conf}, true},
		"repeated":                   {texts{ConfPath: conf, first: repeated}, false},
		"repeated in part":           {texts{ConfPath: conf, first: "vm.swappiness=7\n"}, true},
		"repeated, and overridden":   {texts{ConfPath: conf, first: repeated, last: "vm.swappiness=8\n"}, true},
		"loaded by ufw":              {texts{ConfPath: conf, ufw: "ENABLED=yes\n", defaults: named}, false},
		"with ufw disabled":          {texts{ConfPath: conf, ufw: "ENABLED=no\n", defaults: named}, true},
	} {
		misses, err := BootMissesConf(c.files)
		if err != nil || misses != c.misses {
			t.Errorf("%s: got %v, %v", name, misses, err)
		}
	}
}
