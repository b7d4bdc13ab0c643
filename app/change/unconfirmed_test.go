package change

import (
	"testing"

	"gyrum.ai/internal/record/state"
)

// unconfirmedOfFifthRelease has every field that release 0.5.0 writes.
const unconfirmedOfFifthRelease = `{"format":1,"run":"01MAZP4B9YDED9KRG3TWR3Z2HZ",` +
	`"connection":{"client":"192.0.2.1:50000","server":"192.0.2.2:22"},` +
	`"carrier":{"address":"192.0.2.2/24 on eth0","route":"through eth0","rules":["-A INPUT -j DROP"],"listening":true},` +
	`"carrier_after":{"address":"192.0.2.2/25 on eth0","route":"through eth1","rules":null,"listening":false},` +
	`"kernel_rules":{"iptables":"*filter\nCOMMIT\n","nftables":"table inet filter {\n}\n"},` +
	`"sandbox":["systemd-run","--property=ProtectHome=yes"],"guard_login":90000000000,"sshd_reloaded":true,` +
	`"sshd":["/usr/sbin/sshd","-D"],"ended_at":"2026-12-29T01:20:13.953638138Z"}`

func TestAnUnconfirmedChangeOfAnEarlierReleaseIsKeptWhole(t *testing.T) {
	dir := t.TempDir()
	if err := state.Unconfirmed.WriteRaw(state.OS, dir, []byte(unconfirmedOfFifthRelease)); err != nil {
		t.Fatal(err)
	}
	u, err := readUnconfirmed(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := u.write(dir); err != nil {
		t.Fatal(err)
	}
	raw, err := state.Unconfirmed.ReadRaw(state.OS, dir)
	if string(raw) != unconfirmedOfFifthRelease {
		t.Errorf("the file has become %s: %v", raw, err)
	}
}
