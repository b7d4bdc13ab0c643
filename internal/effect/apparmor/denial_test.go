package apparmor

import (
	"path"
	"strings"
	"testing"
)

// These are the records of Debian 12 from the audit socket, and of Debian 13 from the kernel's log.
const (
	audited = `AVC apparmor="DENIED" operation="open" profile="named" name="/srv/zones/shop.db" pid=173 ` +
		`comm="isc-net-0000" requested_mask="r" denied_mask="r" fsuid=101 ouid=0`
	printed = `audit: type=1400 audit(1799095716.219:106): apparmor="DENIED" operation="open" class="file" ` +
		`profile="named" name="/srv/zones/shop.db" pid=361 comm="named" ` +
		`requested_mask="r" denied_mask="r" fsuid=100 ouid=0`
)

func TestOnlyADeniedReadingIsADenial(t *testing.T) {
	edited := func(from, to string) string { return strings.ReplaceAll(audited, from, to) }
	for record, want := range map[string]string{
		audited: "/srv/zones/shop.db",
		printed: "/srv/zones/shop.db",
		edited(`"/srv/zones/shop.db"`, "2F612062"): "/a b",
		edited("DENIED", "ALLOWED"):                "",
		edited(`"r"`, `"w"`):                       "",
		edited(`"/srv`, `"srv`):                    "",
		edited(`"r"`, `"wr"`):                      "/srv/zones/shop.db",
	} {
		d, isDenial := DenialIn(record)
		if isDenial != (want != "") || isDenial && d != (Denial{Profile: "named", Path: want}) {
			t.Errorf("%s: got %+v, %v", record, d, isDenial)
		}
	}
}

func FuzzDenialIn(f *testing.F) {
	f.Add(audited)
	f.Add(printed)
	f.Fuzz(func(t *testing.T, record string) {
		d, isDenial := DenialIn(record)
		if isDenial && (d.Profile == "" || !path.IsAbs(d.Path)) {
			t.Errorf("%q is the denial %+v", record, d)
		}
	})
}
