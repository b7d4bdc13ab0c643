package mount

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/livestate"
)

// generatorDir is where systemd puts the units that it generates from fstab.
const generatorDir = "/run/systemd/generator"

// checkUnit looks for what keeps systemd from mounting the entry as it is written: a unit file in its place, a drop-in, or a dependency
// that does not exist. A check may not run systemd's generator, so verifyUnit judges the rest.
func (p *point) checkUnit() error {
	if p.r.Undoing() {
		return nil
	}
	units := livestate.DeclaredUnits(p.r)
	unit := units.Find(unitName(p.path))
	folders := unitfile.Folders()
	outranksFstab := slices.Contains(folders[:slices.Index(folders, generatorDir)], path.Dir(unit.File))
	if outranksFstab && (p.boot != nil || !unit.Masked) {
		p.refuse("%s takes precedence over %s at boot; remove it", unit.File, Fstab)
	}
	if p.boot == nil {
		return nil
	}
	settings, err := unit.Settings()
	if err != nil {
		return err
	}
	ofDropIns := slices.DeleteFunc(slices.Clone(settings), func(s unitfile.Setting) bool { return s.File == unit.File })
	p.checkDropIns(ofDropIns)
	p.checkDependencies(units, ofDropIns)
	return nil
}

func (p *point) checkDropIns(settings unitfile.Settings) {
	effective := *p.boot
	for _, s := range settings {
		switch s.Key {
		case "What":
			effective.Device = s.Value
		case "Type":
			effective.Type = s.Value
		case "Options":
			effective.Options = s.Value
		}
	}
	for _, s := range slices.Backward(settings) {
		overrides := slices.Contains([]string{"What", "Type", "Options"}, s.Key) && !effective.same(*p.boot)
		conditional := strings.HasPrefix(s.Key, "Condition") || strings.HasPrefix(s.Key, "Assert")
		switch {
		case overrides, s.Key == "Where" && path.Clean(s.Value) != p.path:
			p.refuse("%s sets %s=, which takes precedence over %s at boot; remove that line", s.File, s.Key, Fstab)
		case conditional && s.Value != "":
			p.warn(s.File + " sets " + s.Key + "=, so a boot may not mount it")
		}
	}
}

// checkDependencies finds a unit that the mount requires, or that is to pull it in, and that does not exist.
func (p *point) checkDependencies(finder *unitfile.Finder, settings unitfile.Settings) {
	var units []string
	for _, option := range parseOptions(p.boot.Options).programs {
		name, value, _ := strings.Cut(option, "=")
		if slices.Contains([]string{"x-systemd.requires", "x-systemd.required-by", "x-systemd.wanted-by"}, name) {
			units = append(units, value)
		}
	}
	for _, s := range settings {
		if slices.Contains([]string{"Requires", "Requisite", "BindsTo"}, s.Key) {
			units = append(units, strings.Fields(s.Value)...)
		}
	}
	for _, unit := range units {
		// Devices have no files, and another entry of this plan may bring a mount.
		needsFile := unitfile.IsUnit(unit) && !slices.Contains([]string{".device", ".mount", ".slice", ".scope"}, path.Ext(unit))
		if !needsFile {
			continue
		}
		found := finder.Find(unit)
		written, _ := p.r.Tree().StatUnchecked(cmp.Or(found.File, "/")) // what cannot be read counts as missing
		switch {
		case found.Masked:
			p.refuse("it depends on %s, which is masked, so the next boot cannot mount it", unit)
		case found.File != "" && written.Exists:
		case p.BootDiffers:
			p.MissingUnit = cmp.Or(p.MissingUnit, unit)
		default:
			p.defeat(drift.LostAtBoot,
				"it depends on "+unit+", which does not exist, so the next boot cannot mount it; "+
					"declare that unit, or remove the dependency")
		}
	}
}

// verifyScript has systemd generate the unit for an entry in a temporary directory, and plan a boot with it. It fails if the unit cannot
// be started, or is part of an ordering cycle, from which a boot would drop a job. There is no unit for the file systems of the kernel's API.
//
// Its arguments are the line, the unit's name, and the directories of units before and after the generated ones.
const verifyScript = `generator=/usr/lib/systemd/system-generators/systemd-fstab-generator
[ -x $generator ] || generator=${generator#/usr}
dir=$(mktemp --directory /run/gyrum-unit.XXXXXX) || exit
trap 'rm -r "$dir"' EXIT
mkdir "$dir/units"
printf '%s\n' "$1" >"$dir/fstab"
export SYSTEMD_LOG_TARGET=console SYSTEMD_LOG_LEVEL=info SYSTEMD_LOG_COLOR=0
SYSTEMD_FSTAB=$dir/fstab SYSTEMD_PROC_CMDLINE= $generator "$dir/units" "$dir/units" "$dir/units" || exit
[ -e "$dir/units/$2" ] || exit 0
cd "$dir"
SYSTEMD_UNIT_PATH=$3:$dir/units:$4 systemd-analyze verify --man=no -- "$2" default.target >log 2>&1
! grep -F -e " $2/" -e " $2:" log | grep -e 'Failed to create' -e 'ordering cycle' -e 'Found dependency' -e 'Refusing' &&
	! grep -e "^$dir/units/" log | grep -v Ignoring | grep -v ignoring`

// verifyUnit returns an error if systemd could not start the unit that it generates from the declared entry.
func (c *changer) verifyUnit(ctx context.Context) error {
	if c.w.Undoing() {
		return nil // the units that the entry needs may come back later in the undo
	}
	folders := unitfile.Folders()
	at := slices.Index(folders, generatorDir)
	err := c.w.RunMount(ctx, "sh", "-c", verifyScript, "sh",
		c.boot.String(), unitName(c.path), strings.Join(folders[:at], ":"), strings.Join(folders[at:], ":"))
	if err != nil {
		return fault.New(fault.Invalid, "systemd could not mount the entry at the next boot; correct its x-systemd options or the drop-ins of %s: %s",
			unitName(c.path), livestate.Shown(programOutput(err)))
	}
	return nil
}
