package download

import (
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/internal/place"
)

// Diff compares one download with its declaration.
func Diff(in guest.Input) *guest.Decision {
	p, state := place.FromInput(in), read.Download{Value: in.Facts.Get("download")}
	params := p.Params().With("url", in.Declared.Get("url")).With("sha256", in.Declared.Get("sha256"))
	source, kind := guest.Change{What: "from", To: in.Declared.GetText("url")}, place.File
	if in.Declared.Get("unpack").True() {
		kind = place.Directory
	}
	foreign := p.Stat.Kind() == place.Directory && !p.Stat.Empty() && (kind == place.File || state.Found() == "foreign")
	switch {
	case place.Absent(in.Declared) && !p.Stat.Exists():
		return nil
	case place.Absent(in.Declared) && p.Stat.Kind() == place.Directory:
		return removeUnpacked(p, state)
	case place.Absent(in.Declared):
		return p.Remove()
	case !p.Stat.Exists():
		return p.Missing(params, source)
	case p.Stat.Kind() != kind || foreign:
		return p.InTheWay("write", params, kind)
	case state.Found() != "match":
		return replace(p, state, params, source)
	case state.URLChanged():
		return fetchAgain(p, params, source)
	}
	d := p.OrACL(p.Metadata())
	if d != nil && d.Verb == "chown" && kind == place.Directory {
		d.Changes = append(d.Changes, guest.Change{What: "replace"}, source)
	}
	return d
}

// replace returns the decision to fetch a download again. It names what is overwritten or removed.
func replace(p place.Place, state read.Download, params guest.Value, source guest.Change) *guest.Decision {
	reason, change := guest.Reason{Code: "content-differs", Text: "it is not from the declared file"}, guest.Change{What: "replace"}
	if p.Stat.Kind() == place.Directory {
		reason.Text = "the declared archive is not unpacked there as declared"
	}
	if first := state.Changed(); first != "" {
		reason.Text, change.To = first+" is not as in the archive", strings.Join(append([]string{first}, state.AlsoChanged()...), ", ")
	}
	switch n := state.Replaced(); {
	case state.Changed() == ".gyrum-download":
		reason.Text, change.To = "the list .gyrum-download is damaged, or non-root users can write to it", "all files of the archive"
	case n > 0:
		reason.Text = "another archive is unpacked there, or unpacking was interrupted"
		change = guest.Change{What: "replace or remove", To: guest.Join("all files of the previous archive ("+guest.Shown(guest.Int(n))+")", ", including the changed ", change.To)}
	}
	return p.Rewrite(params, guest.Object(), reason, change, source)
}

// fetchAgain returns the decision for the declared content that came from another URL.
func fetchAgain(p place.Place, params guest.Value, source guest.Change) *guest.Decision {
	const text = "the url has changed, but sha256 has not"
	if p.Metadata() != nil {
		return p.Rewrite(params, guest.Object(), guest.Reason{Code: "content-differs", Text: text},
			guest.Change{What: "replace"}, source)
	}
	return p.Rewrite(params, guest.Object(), guest.Reason{Code: "url-differs", Text: text},
		guest.Change{What: "verify", To: source.To})
}

// removeUnpacked returns the decision to remove the directory of an archive. Anything else in it
// blocks that, since it may be the application's data.
func removeUnpacked(p place.Place, state read.Download) *guest.Decision {
	d := &guest.Decision{Verb: "remove", Params: guest.Record("kind", place.Directory), Changes: []guest.Change{{What: "remove", To: "unpacked archive"}},
		Reason: guest.Reason{Code: "present", Text: "exists, declared absent"}, Blocked: state.Refused()}
	if extra := state.Extra(); len(extra) > 0 && d.Blocked == "" {
		d.Reason = guest.Reason{Code: "not-empty",
			Text: "declared absent, but it also has " + strings.Join(extra, ", ")}
		d.Blocked = "it has files that are not from its archive (" + strings.Join(extra, ", ") + "); move them away, " +
			"or delete them too with {type: directory, path: " + p.Path() + ", state: absent, force: true} " +
			"in place of the download"
	}
	if state.Found() == "foreign" {
		d.Blocked = "gyrum has not unpacked " + p.Path() + ", and does not remove it; check it and move it away"
	}
	return d
}
