package rebuild

import (
	"testing"

	"gyrum.ai/internal/system/machine"
	"gyrum.ai/internal/util/tool/tooltest"
)

func TestJobsAreUnknownIfAQueryFails(t *testing.T) {
	for script, fails := range map[string]bool{"echo app:x:1": false, "exit 2": false, "exit 1": true, tooltest.Dies: true} {
		tooltest.Fake(t, "getent", script)
		var err error
		systemJobs(t.Context(), &err).accountLacks("user", "app")
		if (err != nil) != fails {
			t.Errorf("%s: got %v", script, err)
		}
	}
	tooltest.Fake(t, "systemctl", "exit 1")
	var err error
	systemJobs(t.Context(), &err).show("a.service")
	if err == nil {
		t.Error("a service that cannot be shown passes for one that lacks nothing")
	}
}

func TestAnAptThatFailsDoesNotLeadToTheDefaultMirror(t *testing.T) {
	release := machine.Release{ID: "debian"}
	for script, fails := range map[string]bool{":": false, "exit 100": true} {
		tooltest.Fake(t, "apt-get", script)
		tooltest.Fake(t, "apt-config", script)
		_, sourcesErr := archiveSources(t.Context(), release, release)
		_, proxiesErr := aptProxies(t.Context())
		if (sourcesErr != nil) != fails || (proxiesErr != nil) != fails {
			t.Errorf("%s: got %v and %v", script, sourcesErr, proxiesErr)
		}
	}
	tooltest.Remove(t, "apt-config")
	_, err := aptProxies(t.Context())
	if err != nil {
		t.Errorf("without apt: %v", err)
	}
}

func TestAnUpgradeIsNotJudgedWithoutThePackagesOfTheMachine(t *testing.T) {
	tooltest.Fake(t, "dpkg-query", "exit 1")
	owner, err := ownerOf("/usr/lib/a")
	if owner != "" || err != nil {
		t.Errorf("a file without a package: %q, %v", owner, err)
	}
	tooltest.Fake(t, "apt-mark", ":")
	tooltest.Fake(t, "dpkg-query", "exit 2")
	_, err = ownerOf("/usr/lib/a")
	u := &upgrade{}
	for i, err := range []error{err, u.judgeHolds(nil), u.judgeRemovedServices(nil, state{}, state{})} {
		if err == nil {
			t.Errorf("query %d passes for an empty answer", i)
		}
	}
}
