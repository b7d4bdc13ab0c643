package patch

import (
	"fmt"
	"testing"
)

const someInhibitors = `{"type":"a(ssssuu)","data":[[["shutdown","Unattended Upgrades Shutdown","Stop ongoing upgrades","delay",0,7],
["sleep","player","Playing","block",1000,8],["sleep:shutdown","backup","Copying","block",0,4194000],["shutdown","editor","Unsaved","block-weak",1000,9]]]}`

func TestOnlyBlockingShutdownLocksCount(t *testing.T) {
	if got := fmt.Sprint(parseInhibitors(someInhibitors)); got != "[backup (PID 4194000) inhibits a reboot: Copying]" {
		t.Error(got)
	}
}

func FuzzParseInhibitors(f *testing.F) {
	f.Add(someInhibitors)
	f.Add(`{"data":[[[{},[],null,[]]]]}`)
	f.Fuzz(func(t *testing.T, answer string) {
		if found := parseInhibitors(answer); len(found)*len(`"shutdown""block"`) > len(answer) {
			t.Errorf("invented %v", found)
		}
	})
}
