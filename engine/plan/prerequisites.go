package plan

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
)

// resolvePrerequisites looks, for everything that an action needs and the host lacks, for an earlier step that brings it. A step
// whose need nothing meets is blocked. A step that cannot act still counts as one that would bring something: what needs it is then
// held back, and not blocked itself, so that a report has one error for one cause.
func resolvePrerequisites(steps []*Step) {
	earlier := newProviders()
	for _, s := range steps {
		s.blocked, s.note, s.expected, s.Follows = "", "", "", nil
		if !s.Acts() {
			if s.footprint.present && s.fails() {
				earlier.add(s)
			}
			continue
		}
		for _, need := range s.Decision.Needs {
			provider, note := earlier.find(s, need)
			if provider == nil {
				s.blocked = NeedText(need)
				break
			}
			s.Follows = append(s.Follows, provider)
			if note != "" && !strings.Contains(s.expected, note) {
				s.expected = JoinNotes(s.expected, note)
			}
		}
		if archive := s.unpackedBy(); archive != nil {
			s.Follows = append(s.Follows, archive)
		}
		if s.displaces != nil {
			s.Follows = append(s.Follows, s.displaces)
		}
		s.Follows = append(s.Follows, s.mounts...)
		s.Follows = append(s.Follows, s.preparedBy...)
		if s.footprint.present {
			earlier.add(s)
		}
	}
}

// providers are the steps so far that bring something about, by what they certainly bring.
type providers struct {
	directories, files, definitions, accounts map[string]*Step
	// sources are the steps that change files of which systemd makes units, such as /etc/fstab.
	sources []*Step
	// started are the steps that start a unit.
	started []*Step
	// wide are the steps that may bring anything, the latest last.
	wide []*Step
	// likeliest has the result of an earlier search for each need of a role, so that many steps with one need cost one search.
	likeliest map[roleNeed]*likeliest
}

type roleNeed struct{ role, kind, name string }

// likeliest is the step that most likely brings something that a role needs.
type likeliest struct {
	step     *Step
	likely   int
	compared int // how many of the wide steps were compared
}

func newProviders() *providers {
	return &providers{directories: map[string]*Step{}, files: map[string]*Step{}, definitions: map[string]*Step{}, accounts: map[string]*Step{},
		likeliest: map[roleNeed]*likeliest{}}
}

func (p *providers) add(s *Step) {
	f := s.footprint
	first := func(m map[string]*Step, key string) { m[key] = cmp.Or(m[key], s) }
	if f.kind == drift.Directory || f.target != "" {
		first(p.directories, f.path)
		first(p.directories, s.realPath) // the plugins report what is missing by that name
	} else if d, ok := unitfile.DefinitionAt(f.path); ok && !d.DropIn {
		first(p.definitions, d.Name)
	}
	if f.mount != "" {
		first(p.directories, f.mount)
	}
	if unitfile.IsSource(f.path) {
		p.sources = append(p.sources, s)
	}
	// Several resources can share a file. Those that need it themselves do not create it.
	if f.kind == drift.File && s.Decision != nil && !slices.ContainsFunc(s.Decision.Needs, func(n drift.Need) bool { return n.Kind == string(drift.File) }) {
		first(p.files, f.path)
	}
	for _, account := range f.accounts {
		first(p.accounts, account)
	}
	if f.unit != "" && f.state == "started" {
		p.started = append(p.started, s)
	}
	if f.wide {
		p.wide = append(p.wide, s)
	}
}

// find returns the step that brings what s needs, nil when there is none. The note names the steps that may bring it when it is
// not certain.
func (p *providers) find(s *Step, need drift.Need) (provider *Step, note string) {
	switch need.Kind {
	case "path":
		// Every folder down to the resource must come from somewhere.
		var link *Step
		for _, dir := range missingFolders(need.Name, cmp.Or(s.realPath, s.footprint.path)) {
			by := p.directories[cleanPath(dir)]
			if by == nil {
				by = cmp.Or(link, s.unpackedBy()) // the folder that it leads to may have this one
			}
			if provider, note = p.certainOrWide(by, s, drift.Need{Kind: need.Kind, Name: dir}); provider == nil {
				return nil, ""
			}
			if provider.footprint.target != "" {
				link, note = provider, fmt.Sprintf("%s must be a directory once %s is there", dir, provider.Resource.ID)
			}
		}
		return provider, note
	case string(drift.File):
		return p.certainOrWide(cmp.Or(p.files[cleanPath(need.Name)], s.unpackedBy()), s, need)
	case needService:
		return p.certainOrWide(p.starterOf(need.Name), s, need)
	case string(drift.Unit):
		for _, d := range unitfile.Definitions(need.Name) {
			if by := p.definitions[d.Name]; by != nil && !d.DropIn {
				return by, ""
			}
		}
		// Of several lines in /etc/fstab, the last one before the unit is the likeliest.
		for _, by := range slices.Backward(p.sources) {
			if unitfile.Generates(by.footprint.path, need.Name) {
				return by, fmt.Sprintf("%s is not there yet; systemd must generate it from %s", needName(need), by.footprint.path)
			}
		}
		return p.certainOrWide(nil, s, need)
	}
	return p.certainOrWide(p.accounts[need.Kind+":"+need.Name], s, need)
}

// certainOrWide returns the step that is certain to bring what is missing, or else the likeliest one of those that may bring anything.
// The note names that one, unless it is a mere guess.
func (p *providers) certainOrWide(certain, s *Step, need drift.Need) (provider *Step, note string) {
	if certain != nil || len(p.wide) == 0 {
		return certain, ""
	}
	provider = p.mostLikely(s.Resource.Role, need)
	if need.Kind == string(drift.Package) && !provider.Acts() {
		return nil, "" // two packages that no repository offers are two causes
	}
	if !provider.mayBring(need) {
		if p.lacksHome(need) {
			return nil, ""
		}
		return provider, needName(need) + " is not there yet; this fails unless an earlier package or command creates it"
	}
	verb := "must"
	if len(p.wide) > 1 {
		verb = "is expected to"
	}
	return provider, fmt.Sprintf("%s is not there yet; %s %s bring it", needName(need), provider.Resource.ID, verb)
}

// mayBring reports whether anything suggests that a package or a command brings what is missing.
func (s *Step) mayBring(need drift.Need) bool { return likelihood(s, need, needWords(need)) > 0 }

// lacksHome reports whether a need is the home directory of a user whom the plan creates, and no command mentions the user or homes.
func (p *providers) lacksHome(need drift.Need) bool {
	user, below := strings.CutPrefix(need.Name, "/home/")
	return below && need.Kind == "path" && p.accounts[string(drift.User)+":"+user] != nil && !slices.ContainsFunc(p.wide, func(s *Step) bool {
		text := string(s.Resource.Declared)
		return s.footprint.kind != drift.Package && (strings.Contains(text, user) || strings.Contains(text, "home"))
	})
}

// mostLikely returns the step that most likely brings what a step of the role needs. Of equally likely ones it is the nearest.
func (p *providers) mostLikely(role string, need drift.Need) *Step {
	key := roleNeed{role, need.Kind, need.Name}
	best := p.likeliest[key]
	if best == nil {
		best = &likeliest{likely: -1}
		p.likeliest[key] = best
	}
	words := needWords(need)
	for _, w := range p.wide[best.compared:] {
		likely := likelihood(w, need, words)
		if slices.Contains(w.Resource.Roles(), role) {
			likely += 2 // steps of the same role come before equally likely ones of others
		}
		if w.Acts() {
			likely++ // so do those that can act
		}
		if likely >= best.likely {
			best.step, best.likely = w, likely
		}
	}
	best.compared = len(p.wide)
	return best.step
}

// likelihood compares packages and commands that may bring something. Nothing on the host lists what a package will make that is not
// installed yet, so the engine uses what a command declares to create, and then names.
func likelihood(provider *Step, need drift.Need, words []string) int {
	_, name, _ := strings.Cut(provider.Resource.ID, ":")
	name, _, _ = strings.Cut(name, ":") // the architecture of a package
	switch {
	case strings.HasPrefix(need.Name, "/") && strings.HasPrefix(provider.footprint.creates+"/", cleanPath(need.Name)+"/"):
		return 12
	case slices.Contains(words, name):
		return 8
	case slices.ContainsFunc(words, func(word string) bool { return beginsWith(name, word) || beginsWith(word, name) }):
		return 4
	}
	return 0
}

// needWords returns the names in what is missing that a package may have too: nginx of nginx.service and of /etc/nginx/conf.d.
func needWords(need drift.Need) []string {
	switch kind := drift.ThingKind(need.Kind); {
	case kind == drift.Unit:
		return []string{strings.TrimSuffix(need.Name, path.Ext(need.Name))}
	case isAccount(kind):
		return []string{strings.TrimPrefix(need.Name, "_")}
	}
	return strings.FieldsFunc(need.Name, func(r rune) bool { return r == '/' })
}

// beginsWith reports whether a name consists of a word and something that is set off from it, as nginx-common and postgresql@17.
func beginsWith(name, word string) bool {
	rest, ok := strings.CutPrefix(name, word)
	return ok && rest != "" && strings.ContainsRune("-._@", rune(rest[0]))
}

// missingFolders lists the folders from the first one that is missing down to the parent of what is to be made.
func missingFolders(first, of string) []string {
	var dirs []string
	for dir := path.Dir(of); of != "" && strings.HasPrefix(dir, cleanPath(first)+"/"); dir = path.Dir(dir) {
		dirs = append([]string{dir}, dirs...)
	}
	return append([]string{first}, dirs...)
}

func needName(need drift.Need) string {
	if need.Kind == "path" || need.Kind == string(drift.File) {
		return need.Name
	}
	return need.Kind + " " + need.Name
}

// NeedText returns the text that blocks an action whose need nothing meets.
func NeedText(need drift.Need) string {
	return cmp.Or(need.Text, needName(need)+" does not exist; declare what provides it before this item")
}

// ExpectedFrom names the step that was expected to bring what is still missing, as the end of an error text.
func (s *Step) ExpectedFrom(missing drift.Need) string {
	if provider := s.Provider(missing); provider != nil {
		if provider.footprint.wide && !provider.mayBring(missing) {
			return " (no earlier package or command created it)"
		}
		return fmt.Sprintf(" (%s was expected to bring it and did not)", provider.Resource.ID)
	}
	return ""
}

// Provider returns the step that the plan expects to bring what is missing, and nil if there is none.
func (s *Step) Provider(missing drift.Need) *Step {
	for i, need := range s.Decision.Needs {
		// Of a path, only the next missing folder may have another name now. The first steps of Follows are those of the needs.
		if need.Kind == missing.Kind && (need.Name == missing.Name || need.Kind == "path") && i < len(s.Follows) {
			return s.Follows[i]
		}
	}
	return nil
}
