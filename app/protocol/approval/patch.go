package approval

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
)

// PatchSchema is the version of a text with a Patch. Programs that cannot patch reject it instead of ignoring the field.
const PatchSchema = "https://gyrum.ai/schemas/approval.v2.json"

// Patch is what an approval lets hosts upgrade.
type Patch struct {
	// Versions has NAME=VERSION for the packages of all hosts, sorted.
	Versions []string `json:"versions"`
	// Sets selects from Versions for each change digest, one bit each. Lists would make the text too large for a diverse fleet.
	Sets map[string][]byte `json:"sets"`
	// Reboot lets each host reboot once, if that is due after its upgrade.
	Reboot bool `json:"reboot"`
	// RebootTimeout is how long a host may take to be back and healthy, such as 10m.
	RebootTimeout string `json:"reboot_timeout"`
	// MaxUnavailable is how many hosts may be patching or down at the same time.
	MaxUnavailable int `json:"max_unavailable"`
}

// PatchDigest returns the change digest of installing some versions. It never equals the digest of an ordinary change.
func PatchDigest(versions []string) string {
	return canonical.Digest([]byte("patch " + strings.Join(slices.Compact(slices.Sorted(slices.Values(versions))), " ")))
}

var packageVersion = lazy.Regexp(`^[a-z0-9][a-z0-9+.-]*(:[a-z0-9-]+)?=[0-9A-Za-z][0-9A-Za-z.+:~-]*$`)

// CheckVersions returns an error unless each element has the form NAME=VERSION.
func CheckVersions(versions []string) error {
	for _, v := range versions {
		if !packageVersion().MatchString(v) {
			return fmt.Errorf("%.80q is not a package with a version", v)
		}
	}
	return nil
}

// Assign sets Versions and Sets from the versions of each host, and returns the change digests for Text.Schedule.
func (p *Patch) Assign(byHost map[string][]string) map[string]string {
	all := slices.Concat(slices.Collect(maps.Values(byHost))...)
	slices.Sort(all)
	p.Versions, p.Sets = append([]string{}, slices.Compact(all)...), map[string][]byte{}
	digests := map[string]string{}
	for host, versions := range byHost {
		set := make([]byte, (len(p.Versions)+7)/8)
		for _, v := range versions {
			i, _ := slices.BinarySearch(p.Versions, v)
			set[i/8] |= 1 << (i % 8)
		}
		digests[host] = PatchDigest(versions)
		p.Sets[digests[host]] = set
	}
	return digests
}

// VersionsOf returns what the hosts with a change digest install.
func (p *Patch) VersionsOf(change string) (versions []string) {
	set := p.Sets[change]
	for i, v := range p.Versions {
		if i/8 < len(set) && set[i/8]&(1<<(i%8)) != 0 {
			versions = append(versions, v)
		}
	}
	return versions
}

// Timeout returns RebootTimeout as a duration, or 0 if it is invalid.
func (p *Patch) Timeout() time.Duration {
	d, _ := time.ParseDuration(p.RebootTimeout)
	return d
}

// ChangeOf returns the change digest under which Targets lists a host, or "".
func (t *Text) ChangeOf(host string) string {
	for _, change := range t.Changes {
		if slices.Contains(t.Targets[change], host) {
			return change
		}
	}
	return ""
}

func (t *Text) schema() string {
	if t.Patch != nil {
		return PatchSchema
	}
	return Schema
}

func (t *Text) checkPatch() error {
	switch p := t.Patch; {
	case p == nil:
		return nil
	case len(t.Targets) != len(t.Changes) || t.Undo != "" || t.UndoOnFailure || len(t.Pools)+len(t.Only)+len(t.Skip) > 0:
		return errors.New("a patch names its hosts, and approves nothing else")
	case p.MaxUnavailable < 1 || p.Timeout() <= 0:
		return errors.New("a patch needs a positive max_unavailable and reboot_timeout")
	}
	listed := map[string]bool{}
	for _, change := range t.Changes {
		if len(t.Targets[change]) == 0 || change != PatchDigest(t.Patch.VersionsOf(change)) {
			return errors.New("the patch has a change that does not match its versions and hosts")
		}
		for _, host := range t.Targets[change] {
			if listed[host] {
				return fmt.Errorf("the patch lists %.80q twice", host)
			}
			listed[host] = true
		}
	}
	return CheckVersions(t.Patch.Versions)
}

// admit returns the record with as many admitted hosts as a running patch allows. A host keeps its place until it has a result, because
// it may have begun without the hub hearing of it.
func (r Record) admit(v *Valid, hosts []Progress) (next Record, changed bool) {
	if v.Patch == nil || r.State != Running {
		return r, false
	}
	var admitted, waiting []string
	free := v.Patch.MaxUnavailable
	for _, h := range hosts {
		switch {
		case !h.Result.Final() && slices.Contains(r.Admitted, h.Host):
			admitted = append(admitted, h.Host)
			free--
		case h.Down || h.Result == Began:
			free--
		case h.Result == Pending && v.Wave(h.Host) <= r.Wave:
			waiting = append(waiting, h.Host)
		}
	}
	next = r
	next.Admitted = append(admitted, waiting[:min(len(waiting), max(free, 0))]...)
	slices.Sort(next.Admitted)
	return next, !slices.Equal(next.Admitted, r.Admitted)
}
