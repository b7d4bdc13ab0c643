package hostscan

import "testing"

func TestATransientUnitCountsOnlyIfItRunsInTheCopy(t *testing.T) {
	f := Facts{}
	f.addUnits("backup.service transient -\nworker.service transient -\n", "worker.service loaded active running\n")
	if len(f) != 1 || f["unit worker.service"]["state"] != "active" {
		t.Errorf("got %v", f)
	}
}

func TestHighPorts(t *testing.T) {
	a, b := Facts{}, Facts{}
	a.addPorts("tcp", "0: 00000000:9C40 00000000:0000 0A\n1: 00000000:9C41 00000000:0016 01\n")
	a.addPorts("udp", "0: 00000000:9C42 00000000:0000 07\n")
	if len(a) != 1 || a["port 40000/tcp"] == nil || MayBeRandom("port 40000/tcp", a, b) {
		t.Errorf("want only the TCP listener, which one system lacks: %v", a)
	}
	b.addPorts("tcp", "0: 00000000:9C43 00000000:0000 0A\n1: 00000000:0050 00000000:0000 0A\n")
	if !MayBeRandom("port 40000/tcp", a, b) || !MayBeRandom("port 40003/tcp", a, b) || MayBeRandom("port 80/tcp", a, b) {
		t.Error("only the two high ports may be random")
	}
}

func FuzzTables(f *testing.F) {
	f.Add("0: 00:0050 00:00 0A\nu:x:1:1::/:/bin/sh:")
	f.Fuzz(func(t *testing.T, text string) {
		sortChains(text)
		parsed := Facts{}
		parsed.addAccounts(text, text, text)
		parsed.addUnits(text, text)
		parsed.addPorts("tcp", text)
	})
}
