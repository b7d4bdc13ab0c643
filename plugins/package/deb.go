package pkg

import (
	"cmp"

	"gyrum.ai/plugins/guest"
)

// deb returns the digest of the declared .deb file, or "" for a package from a repository.
func (s state) deb() string { return s.declared.GetText("sha256") }

// fromDeb makes a decision one to install the declared file. Its version and dependencies are unknown until an apply has fetched it.
func (s state) fromDeb(d *guest.Decision) {
	if s.found.Reinstall() && s.order == 0 {
		d.Reason.Text = "version " + s.found.Version() + " is installed from a .deb file"
		d.Changes = []guest.Change{{What: "replace by a repository's build", To: s.found.Version()}}
	}
	if s.deb() == "" {
		return
	}
	if d.Verb == "upgrade" && s.order == 0 {
		d.Reason.Text = "version " + s.found.Version() + " is installed, but gyrum did not install it from the declared file"
		d.Changes = []guest.Change{{What: "replace", To: s.found.Version()}}
	}
	d.Params = d.Params.WithText("sha256", s.deb())
	d.Changes = append(d.Changes, guest.Change{What: "from", To: cmp.Or(s.declared.GetText("url"), s.declared.GetText("deb"))})
	d.Note = "apt also installs what the file depends on"
}

// fetchAgain returns the decision for a package whose declared file came from another URL. marks
// and changes are those of its marks.
func (s state) fetchAgain(marks guest.Value, changes []guest.Change) *guest.Decision {
	url := s.declared.GetText("url")
	return &guest.Decision{
		Verb:    "install",
		Params:  with(s.wanted(), marks).WithText("url", url).WithText("sha256", s.deb()),
		Changes: append(changes, guest.Change{What: "verify", To: url}),
		Reason:  guest.Reason{Code: "url-differs", Text: "the url has changed, but sha256 has not"},
	}
}
