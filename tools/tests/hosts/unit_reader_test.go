package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/internal/format/unitfile"
)

// layeredUnits makes units that have files in many places. Each file adds its own variable to the environment.
const layeredUnits = `set -e
etc=/etc/systemd/system run=/run/systemd/system lib=/usr/lib/systemd/system n=0
part() { for file; do n=$((n+1)); mkdir -p "${file%/*}"; printf '[Service]\nEnvironment=V%s=1\n' $n >"$file"; done; }
unit() { part "$@"; for file; do echo ExecStart=/bin/true >>"$file"; done; }

part $etc/service.d/x1.conf $lib/service.d/x9.conf
unit $lib/t-plain.service $run/t-plain.service
part $lib/t-plain.service.d/x1.conf $lib/t-plain.service.d/x2.conf $etc/t-.service.d/x2.conf $lib/t-plain.service.d/x3.conf
part $etc/t-plain.service.d/.hidden.conf $etc/t-plain.service.d/x4.conf~ /etc/systemd/system.control/t-plain.service.d/x5.conf
ln -s /dev/null $etc/t-plain.service.d/x3.conf

unit $etc/t-many@.service $lib/t-many@own.service
part $etc/t-many@.service.d/x2.conf $etc/t-many@.service.d/x3.conf $etc/t-many@one.service.d/x3.conf
part $etc/t-@.service.d/x2.conf $etc/t-@.service.d/x4.conf $etc/t-@one.service.d/x4.conf $etc/t-@.service.d/x5.conf
ln -s t-many@.service $etc/aka@.service
part $etc/aka@one.service.d/x6.conf $etc/aka@.service.d/x7.conf

unit $lib/real.service $run/real.service /opt/elsewhere.service $lib/masked.service $lib/empty.service
ln -s $lib/real.service $etc/other-name.service
ln -s $lib/real.service $etc/real.service
part $lib/real.service.d/x2.conf $etc/other-name.service.d/x2.conf $etc/other-name.service.d/x3.conf $etc/other-.service.d/x4.conf
ln -s /opt/elsewhere.service $etc/linked.service
part $etc/linked.service.d/x2.conf $etc/elsewhere.service.d/x3.conf
ln -s /dev/null $etc/masked.service
touch $etc/empty.service

unit $etc/syntax.service
part $etc/syntax.service.d/x2.conf $etc/syntax.service.d/x3.conf
cat >>$etc/syntax.service.d/x2.conf <<'END'
 Environment =
Environment=A=1\
# a comment in the middle
	"B=%p"
; a comment does not continue \
Environment=C=1
no assignment
[Unit]
Environment=D=1
[Broken
[Service]
Environment=E=1
END
systemctl daemon-reload`

// unitSource returns the files of the host.
func (m *managed) unitSource() unitfile.Source {
	return unitfile.Source{
		Names:  func(dir string) ([]string, error) { return strings.Fields(m.Run("ls", "-A", dir).Stdout), nil },
		Target: func(file string) string { return strings.TrimSpace(m.Run("readlink", file).Stdout) },
		Read: func(file string) ([]byte, error) {
			r := m.Run("cat", file)
			if r.Code != 0 {
				return nil, nil
			}
			return append([]byte{}, r.Stdout...), nil
		},
	}
}

func TestUnitFilesAreReadAsSystemdReadsThem(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Shell(layeredUnits)
	finder := unitfile.NewFinder(m.unitSource())
	oneLib := strings.NewReplacer("/usr/lib/", "/lib/")
	for _, stem := range strings.Fields("t-plain t-many@one t-many@own aka@two real other-name linked masked empty syntax") {
		name := stem + ".service"
		unit := finder.Find(name)
		settings, err := unit.Settings()
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]string{"Id": unit.Name, "LoadState": "masked"}
		if !unit.Masked {
			got["LoadState"] = "loaded"
			got["FragmentPath"] = unit.File
			got["DropInPaths"] = strings.Join(unit.DropIns, " ")
			got["Environment"] = strings.Join(settings.Expand(unit.Name).Words("Service", "Environment"), " ")
		}
		for property, value := range got {
			want := m.property(name, property)
			if oneLib.Replace(value) != oneLib.Replace(want) {
				t.Errorf("%s has %s=%s, but for systemd %s", name, property, value, want)
			}
		}
	}
}
