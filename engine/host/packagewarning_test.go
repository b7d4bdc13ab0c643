package host_test

import (
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/drift"
)

func TestAHoldProtectsAVersionFromUnattendedUpgrades(t *testing.T) {
	for hold, isExposed := range map[string]bool{"": true, `"hold":false,`: true, `"hold":true,`: false} {
		s := newStage(t)
		packages := hosttest.NewPackages(s.power, s.fs, nil)
		packages.Set("unattended-upgrades", "2.9")
		declared := declare(`{"type":"package","id":"package:a",` + hold + `"name":"a","version":"1"}`)
		s.r = host.NewReader(host.ReadConfig{FS: s.fs, Packages: packages}, []drift.Resource{declared})

		reply := s.ask("package", `{"name":"a"}`)
		if strings.Contains(reply, `"unattended":true`) != isExposed {
			t.Errorf("%s %s", hold, reply)
		}
	}
}
