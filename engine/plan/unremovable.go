package plan

import (
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/subpath"
)

// blockUnremovable blocks the steps whose forced removal the host would refuse, unless an earlier
// action can change that.
func (o *Options) blockUnremovable(ordered []*Step) {
	if o.Unremovable == nil {
		return
	}

	for i, s := range ordered {
		if !s.Acts() || !s.removesTrees() {
			continue
		}
		why := o.Unremovable(&s.Resource)
		if why == "" {
			continue
		}

		if slices.ContainsFunc(ordered[:i], s.mayBeChangedBy) {
			s.remark("unless an earlier action changes the directory, this fails: " + why)
		} else {
			s.blocked = why
		}
	}
}

// removesTrees reports whether the action removes directories with their contents, as they are now.
func (s *Step) removesTrees() bool {
	isForcedDirectory := s.footprint.kind == drift.Directory && s.Resource.Enables("force")
	if !isForcedDirectory || s.Resource.CustomTraits != nil {
		return false
	}

	params := canonical.Members(s.Decision.Params)
	if s.footprint.present { // with only_declared, the directory first gets its mode and owner
		return params.Get("remove") != nil && len(canonical.Members(params.Get("from"))) == 0
	}
	return true
}

// mayBeChangedBy reports whether an earlier action may change the owners, modes or entries of the
// step's directory, or of a directory above it.
func (s *Step) mayBeChangedBy(earlier *Step) bool {
	if !earlier.Acts() {
		return false
	}

	f := earlier.footprint
	runsPrograms := f.wide || earlier.isService() || earlier.Resource.CustomTraits != nil
	changesUser := f.kind == drift.User && f.present // usermod changes the owners in a home
	if runsPrograms || changesUser {
		return true
	}

	for _, p := range []string{earlier.place(), cleanPath(earlier.Resource.Text("path"))} {
		for _, dir := range []string{s.place(), s.footprint.path} {
			if p != "" && (subpath.Within(p, dir) || subpath.Within(dir, p)) {
				return true
			}
		}
	}
	return false
}
