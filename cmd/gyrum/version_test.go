package main

import (
	"reflect"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestAnotherBuildOfTheSameVersionIsAnUpgrade(t *testing.T) {
	running := versionInfo{Version: "1.2.0", Sources: "1-1"}
	for _, c := range []struct {
		installed versionInfo
		want      *drift.ProgramUpgrade
	}{
		{running, nil},
		{versionInfo{Version: "1.3.0", Sources: "2-2"}, &drift.ProgramUpgrade{FinishedBy: "1.2.0", Installed: "1.3.0"}},
		{versionInfo{Version: "1.2.0", Sources: "2-2"}, &drift.ProgramUpgrade{FinishedBy: "1.2.0", Installed: "1.2.0 (another build)"}},
	} {
		if got := upgradeBetween(running, c.installed); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%+v: got %+v, want %+v", c.installed, got, c.want)
		}
	}
}
