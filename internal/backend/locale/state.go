package locale

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/livestate"
)

const (
	// ListPath lists the locales that an upgrade of the package locales generates again.
	ListPath = "/etc/locale.gen"
	// PAMPath has the default for logins. On Debian 13 it is a link to SystemdPath.
	PAMPath = "/etc/default/locale"
	// SystemdPath has the default for services. Debian 12 uses PAMPath if it is missing.
	SystemdPath = "/etc/locale.conf"

	supportedPath = "/usr/share/i18n/SUPPORTED"
	compiledDir   = "/usr/lib/locale"
	none          = "none"
)

// Reply is the state of a locale.
type Reply struct {
	// Generated is set if programs can use the locale.
	Generated bool `json:"generated"`
	// Listed is set if it survives an upgrade of the package locales: locale-gen generates it, or a package ships it.
	Listed bool `json:"listed"`
	// Lang is the system's LANG, or none.
	Lang string `json:"lang"`
	// IsDefault is set if that is this locale.
	IsDefault bool `json:"is_default"`
	// Edits lists the files in which an apply changes LANG.
	Edits []string `json:"edits"`
	// Missing is the list of supported locales if it is needed and does not exist.
	Missing string `json:"missing,omitempty"`
	// Obstacle says why an apply cannot make the change.
	Obstacle string `json:"obstacle,omitempty"`
	// Warning names a setting that takes precedence over the default.
	Warning string `json:"warning,omitempty"`
	// WarningCode is the reason code of Warning, unless that is the usual one of the type.
	WarningCode string `json:"warning_code,omitempty"`
}

type declared struct {
	Name, Successor, State string
	Default                bool
}

func (d declared) absent() bool { return d.State == "absent" }

// survey is a reply, and what an effect needs besides.
type survey struct {
	Reply
	declared
	r   livestate.Host
	err error // the first one of read
	// entry generates the locale, and archived are its names in the archive.
	entry    Entry
	archived []string
	// stillDefault is set if the locale is to go and nothing in the resource takes its place as the default.
	stillDefault bool
}

func (s *survey) read(p string) string {
	text, err := s.r.ReadSettings(p)
	s.err = cmp.Or(s.err, err)
	return string(text)
}

func (s *survey) exists(p string) bool {
	stat, _, err := s.r.Tree().Follow(p)
	s.err = cmp.Or(s.err, err)
	return stat.Exists
}

func (s *survey) block(why string) { s.Obstacle = cmp.Or(s.Obstacle, why) }

// mayEdit blocks the change if a file belongs to another resource or to a package.
func (s *survey) mayEdit(p string) {
	if owner := s.r.Owner(p); owner != nil && !owner.Traits().Shared {
		s.block(owner.ID + " manages the whole file; declare the locale in one place")
	} else if _, real, _ := s.r.Tree().Follow(p); s.exists(p) && !strings.HasPrefix(real, "/etc/") {
		s.block(p + " is a link to " + real + ", which gyrum does not edit; replace it with a file")
	}
}

// State compares the system with a resource's locale.
func State(_ context.Context, r livestate.Host, res *drift.Resource) (Reply, error) {
	s, err := look(r, res)
	return s.Reply, err
}

func look(r livestate.Host, res *drift.Resource) (*survey, error) {
	s := &survey{r: r, Reply: Reply{Edits: []string{}}}
	if err := livestate.Decode(res, &s.declared); err != nil {
		return s, err
	}
	if s.Name == "" || strings.ContainsAny(s.Name+s.Successor, "/ \t\r\n\"'$`\\;") {
		return s, fault.New(fault.Invalid, "%s does not declare a locale", res.ID)
	}
	replaced := false
	for _, other := range r.Resources() {
		var d declared
		if other.Type != res.Type || other.ID == res.ID || livestate.Decode(other, &d) != nil {
			continue
		}
		if replaced = replaced || d.Default; d.Default && s.Default && Normal(d.Name) != Normal(s.Name) {
			s.block(other.ID + " is declared as the default too; keep one")
		} else if Normal(d.Name) == Normal(s.Name) && d.absent() != s.absent() {
			s.block(other.ID + " is the same locale with another state; keep one")
		}
	}
	s.lookAtLocale()
	if s.lookAtDefault(); s.stillDefault && !replaced {
		s.block(stillDefault)
	}
	return s, s.err
}

const stillDefault = "it is the system's default; declare another locale with default: true before it"

func (s *survey) lookAtLocale() {
	if s.Name == "C" || s.Name == "POSIX" || s.exists(path.Join(compiledDir, Normal(s.Name), "LC_CTYPE")) {
		if s.Generated, s.Listed = true, true; s.absent() {
			s.block("it comes with the C library or a package such as locales-all, so gyrum does not remove it")
		}
		return
	}
	names, err := archive(s.r)
	s.err = cmp.Or(s.err, err)
	if record := names[Normal(s.Name)]; record != 0 {
		s.Generated = true
		s.archived = slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(name string) bool { return names[name] != record })
	}
	s.entry, s.Listed = find(s.read(ListPath), s.Name)
	packs, err := s.r.Glob("/var/lib/locales/supported.d/*") // Ubuntu's language packs
	s.err = cmp.Or(s.err, err)
	for _, p := range packs {
		if e, ok := find(s.read(p), s.Name); ok {
			if s.entry, s.Listed = e, true; s.absent() {
				s.block(p + " lists it; remove that language pack")
			}
		}
	}
	if s.Listed == s.absent() {
		s.mayEdit(ListPath)
	}
	if s.absent() || s.Listed && s.Generated {
		return
	}
	if !s.exists(supportedPath) {
		s.Missing = supportedPath
	} else if e, ok := find(s.read("/usr/local/share/i18n/SUPPORTED")+"\n"+s.read(supportedPath), s.Name); ok && !s.Listed {
		s.entry = e
	} else if !s.Listed {
		s.block(supportedPath + " has no locale " + s.Name + "; correct the name")
	}
}

// archive returns the names in the locale archive, which may be missing.
func archive(r livestate.Host) (map[string]uint32, error) {
	if exists, _, err := r.Tree().Exists(compiledDir + "/locale-archive"); err != nil || !exists {
		return nil, err
	}
	dir, err := r.Tree().OpenDir(compiledDir)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	f, err := dir.Open("locale-archive")
	if errors.Is(err, fs.ErrNotExist) { // locale-gen is running
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer f.Close()
	names, err := readArchive(f)
	if err != nil {
		return nil, fault.New(fault.Invalid, "%w", err)
	}
	return names, nil
}

// defaultFiles returns the files that have to name the default, the one for logins first.
func (s *survey) defaultFiles() []string {
	pam, err := s.r.Tree().Stat(PAMPath)
	s.err = cmp.Or(s.err, err)
	switch {
	case pam.Target == SystemdPath || pam.Target == "../locale.conf": // it dangles until something sets a default
		return []string{SystemdPath}
	case s.exists(SystemdPath), strings.Contains(s.read("/usr/lib/tmpfiles.d/debian.conf"), PAMPath): // the next boot makes the link
		return []string{PAMPath, SystemdPath}
	}
	return []string{PAMPath}
}

func (s *survey) lookAtDefault() {
	paths := s.defaultFiles()
	for _, p := range paths {
		lang := Variable(s.read(p), "LANG")
		s.Lang = cmp.Or(s.Lang, lang)
		is := Normal(lang) == Normal(s.Name) || s.entry.Name != "" && s.entry.Provides(lang)
		s.IsDefault = s.IsDefault || is && lang == s.Lang
		if s.Default && !is || s.Successor != "" && is && Normal(s.Successor) != Normal(s.Name) {
			s.Edits = append(s.Edits, p)
			s.mayEdit(p)
		} else if is && s.absent() && s.Successor == "" && (s.Generated || s.Listed) {
			s.stillDefault = true
		}
	}
	s.Lang = cmp.Or(s.Lang, none)

	paths = append(paths, "/etc/environment")
	for _, p := range paths {
		text, _ := s.r.ReadSettings(p) // only for a warning
		if all := Variable(string(text), "LC_ALL"); s.Default && all != "" && Normal(all) != Normal(s.Name) {
			s.Warning = "LC_ALL=" + all + " in " + p + " takes precedence over LANG; remove it there"
		}
	}
	if s.Warning != "" && declares.Writes(s.r.Resources(), "LC_ALL", paths...) {
		s.WarningCode = drift.Overruled
	}
}

// Change generates or deletes a resource's locale, and sets the default. LANG never names a locale that is about to be created or deleted.
func Change(ctx context.Context, w livestate.Writer, res *drift.Resource) error {
	return w.ChangeFiles(ctx, res, "locale", res.ID, func(ctx context.Context) error {
		s, err := look(w, res)
		if s.stillDefault {
			s.block(stillDefault)
		}
		switch {
		case err != nil:
			return err
		case s.Obstacle != "":
			return fault.New(fault.Invalid, "%s", s.Obstacle)
		case s.Missing != "":
			return fault.New(fault.Invalid, "%s does not exist; declare the package locales before this", s.Missing)
		case s.absent():
			if err := s.setDefault(ctx, w); err != nil {
				return err
			}
			return s.remove(ctx, w)
		}
		if err := s.generate(ctx, w); err != nil {
			return err
		}
		return s.setDefault(ctx, w)
	})
}

// generate runs localedef as locale-gen does. locale-gen itself would delete every unlisted locale, and ignores failures.
func (s *survey) generate(ctx context.Context, w livestate.Writer) error {
	if !s.Generated {
		base, _, modifier := split(s.entry.Name)
		input := base + modifier
		for _, p := range []string{"/usr/local/share/i18n/locales/" + input, "/usr/share/i18n/locales/" + s.entry.Name, "/usr/local/share/i18n/locales/" + s.entry.Name} {
			if s.exists(p) {
				input = p
			}
		}
		// The umask is set because every user must be able to read a new archive. Mere warnings also give a non-zero status.
		failed := w.RunTool(ctx, "sh", "-c", `umask 022; exec localedef "$@"`, "localedef",
			"-i", input, "-c", "-f", s.entry.Charset, "-A", "/usr/share/locale/locale.alias", "--", s.entry.Name)
		if names, err := archive(w); err != nil || names[Normal(s.Name)] == 0 {
			return cmp.Or(failed, err, error(fault.New(fault.Failed, "localedef did not generate %s", s.Name)))
		}
	}
	if s.Listed {
		return nil
	}
	return s.edit(w, ListPath, func(text string) string { return enable(text, s.entry) })
}

func (s *survey) remove(ctx context.Context, w livestate.Writer) error {
	if s.Listed {
		if err := s.edit(w, ListPath, func(text string) string { return disable(text, s.Name) }); err != nil {
			return err
		}
	}
	if !s.Generated {
		return nil
	}
	return w.RunTool(ctx, append([]string{"localedef", "--delete-from-archive", "--"}, s.archived...)...)
}

func (s *survey) setDefault(ctx context.Context, w livestate.Writer) error {
	lang := cmp.Or(s.Successor, s.Name)
	if lang == none {
		lang = ""
	}
	if s.Successor == "" && Normal(s.entry.Name) == Normal(lang) { // the scripts of the package locales know only this spelling
		lang = s.entry.Name
	}
	for _, p := range s.Edits {
		if err := s.edit(w, p, func(text string) string { return withLang(text, lang) }); err != nil {
			return err
		}
	}
	if len(s.Edits) == 0 {
		return nil
	}
	return w.ReloadManager(ctx) // services that start from now on get the new default
}

// edit rewrites a file, or creates it.
func (s *survey) edit(w livestate.Writer, p string, edit func(string) string) error {
	if s.exists(p) {
		return w.Rewrite(p, edit)
	}
	return w.WriteTree().Replace(p, []byte(edit("")), files.Owner{Mode: 0o644})
}
