package rebuild

import (
	"errors"
	"slices"
	"strings"

	"gyrum.ai/app/rehearse"
	"gyrum.ai/internal/util/lazy"
)

// aptScript runs apt-get without questions. The default answers keep edited files and replace the others; with --force-confold, ucf
// would keep those too. The script holds the packages in $HOLD meanwhile. A new apt can bring methods that the copy's own directory of
// methods lacks, such as the one that verifies signatures.
const aptScript = `export DEBIAN_FRONTEND=noninteractive APT_LISTCHANGES_FRONTEND=none NEEDRESTART_SUSPEND=1 LC_ALL=C.UTF-8
[ -z "$HOLD" ] || apt-mark hold $HOLD >/dev/null
apt-get -qq -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-unsafe-io "$@" >&2
status=$?
[ -z "$HOLD" ] || apt-mark unhold $HOLD >/dev/null
[ $status != 0 ] || apt-get clean
ln -s /usr/lib/apt/methods/* ` + rehearse.Dir + `/methods/ 2>/dev/null
exit $status`

// dpkgSummary matches the list of failed packages at the end of apt's output.
var dpkgSummary = lazy.Regexp(`Errors were encountered while processing:\n((?: \S+\n)+)`)

// aptFailure is a run of apt-get that has failed.
type aptFailure struct {
	// what has the command, and the packages at fault if dpkg names them.
	what string
	log  []string
}

func newAptFailure(command, output string) *aptFailure {
	f := &aptFailure{what: "apt-get " + command + " stops"}
	if at := dpkgSummary().FindStringSubmatchIndex(output); at != nil {
		f.what += " at " + strings.Join(strings.Fields(output[at[2]:at[3]]), ", ")
		output = output[:at[0]]
	}
	f.log = strings.Split(strings.TrimSpace(output), "\n")
	return f
}

// apt runs a command of apt-get. The failure is nil if it succeeds.
func (u *upgrade) apt(command string, options ...string) (*aptFailure, error) {
	installed, err := u.installed()
	if err != nil {
		return nil, err
	}
	hold := slices.DeleteFunc(installed, func(name string) bool { return !bootPackage().MatchString(name) })
	out, err := u.system.Run(nil, append([]string{"env", "HOLD=" + strings.Join(hold, " "), "sh", "-c", aptScript, "sh", command}, options...)...)
	if err != nil || out.Exit == 0 {
		return nil, err
	}
	if strings.Contains(out.Stderr, "No space left on device") || strings.Contains(out.Stderr, "enough free space") {
		return nil, errors.New("the copy ran out of memory; rehearse on a larger clone of the host")
	}
	return newAptFailure(command, out.Stderr), nil
}

// installed returns the packages that are at least unpacked in the copy, without their architectures.
func (u *upgrade) installed() (names []string, err error) {
	for _, p := range rehearse.Packages().States(u.inCopy(&err)) {
		if p.Status != "config-files" {
			name, _, _ := strings.Cut(p.Name, ":")
			names = append(names, name)
		}
	}
	return names, err
}

// interrupted records a failure that the real upgrade will have too, but that needs no decision.
func (u *upgrade) interrupted(f *aptFailure, advice string) {
	u.result.Interruptions = append(u.result.Interruptions, Remark{Subject: f.what, Text: advice})
}

// skipInitramfs keeps packages from building an initramfs in the copy, which takes much memory and can fail without disks.
const skipInitramfs = `[ ! -e /usr/sbin/update-initramfs ] || { dpkg-divert --quiet --local --rename /usr/sbin/update-initramfs && ln -s /bin/true /usr/sbin/update-initramfs; }`

func (u *upgrade) minimalUpgrade() error {
	if err := u.must("sh", "-c", skipInitramfs); err != nil {
		return err
	}
	failure, err := u.apt("upgrade")
	if failure != nil { // if the cause lasts, the full upgrade fails too
		u.interrupted(failure, "continue with apt full-upgrade")
	}
	return err
}

// fullUpgrade tries twice, because a package can fail once when it restarts a service whose configuration no longer fits.
func (u *upgrade) fullUpgrade() (err error) {
	u.stuck, err = u.apt("full-upgrade")
	if err == nil && u.stuck != nil {
		err = u.resume("run it again, with --fix-broken")
	}
	if err != nil {
		return err
	}
	release, err := u.ask("cat", "/etc/os-release")
	if err != nil {
		return err
	}
	switch isUpgraded := strings.Contains(release, "VERSION_CODENAME="+u.to); {
	case !isUpgraded && u.stuck != nil:
		return errors.New(u.stuck.what + ":\n" + strings.Join(u.stuck.log, "\n"))
	case !isUpgraded:
		return errors.New("the copy still has " + u.from + "; look for held packages and for pins in /etc/apt/preferences.d")
	case u.stuck != nil:
		return nil
	}
	return u.autoremove()
}

// resume runs a full upgrade that is stuck once more. advice is for the real upgrade, if this attempt succeeds.
func (u *upgrade) resume(advice string) error {
	failure, err := u.apt("full-upgrade", "--fix-broken")
	if err == nil && failure == nil {
		u.interrupted(u.stuck, advice)
	}
	u.stuck = failure
	return err
}

// autoremove ends the upgrade as the release notes do, by removing the packages that nothing needs any more.
func (u *upgrade) autoremove() error {
	failure, err := u.apt("autoremove")
	if failure != nil {
		u.decideOn(failure)
	}
	return err
}

func (u *upgrade) decideOn(f *aptFailure) {
	u.decide(Decision{Kind: FailedUpgrade, Subject: "apt-get", Text: f.what, Log: f.log,
		Advice: "Repair or remove the package before the upgrade; -v shows more of the output."})
}

// applyAndFinish applies the catalog. If the upgrade is stuck, the new configuration may let it finish.
func (u *upgrade) applyAndFinish(s *Step) error {
	if err := u.applyAnyway(s); err != nil || u.stuck == nil {
		return err
	}
	if err := u.resume("apply the catalog for " + u.to + ", and run it again"); err != nil {
		return err
	}
	if u.stuck != nil {
		u.decideOn(u.stuck)
		return nil
	}
	if err := u.autoremove(); err != nil {
		return err
	}
	*s = Step{Name: s.Name}
	return u.applyAnyway(s)
}

// applyAnyway returns an error only if the apply has no report. What fails in it becomes a decision.
func (u *upgrade) applyAnyway(s *Step) error {
	err := u.firstApply(s)
	if s.After == nil {
		return err
	}
	return nil
}
