package discover

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/app/discover/passwords"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/format/certfile"
)

// minWord is the length below which an ordinary password is too common to be recognized by its value.
const minWord = 6

// adoptedFile is a file whose resource lacks its content.
type adoptedFile struct {
	*file
	role *Role
	// resource points into the role's resources or its revealed files.
	resource *Resource
	text     *passwords.Text
	// obstacle is set if the file is encrypted whole, whoever may read it.
	obstacle passwords.Obstacle
	// hasPlaceholders is set if its content has some, whether that is encrypted or not.
	hasPlaceholders bool
}

// addContents gives each file its content: a text with a placeholder for each password and each doubtful
// value, which is a secret itself if the file is private. It also gives the accounts of databases their passwords.
func (p *proposal) addContents() {
	names := p.names()
	files := p.readTexts(names)
	v := p.newVault()
	p.addLogins(v, files)
	for _, f := range files {
		for _, place := range f.text.Places() {
			if place.IsDoubtful {
				continue
			}
			pw := f.addPassword(v, place)
			if f.isConffile() {
				pw.servers = append(pw.servers, f.role)
			}
		}
	}

	var distinct, ordinary []string
	for _, pw := range v.sorted() {
		if passwords.IsOrdinary(pw.value) || names[pw.value] {
			ordinary = append(ordinary, pw.value)
		} else {
			distinct = append(distinct, pw.value)
		}
	}
	words := slices.DeleteFunc(slices.Clone(ordinary), func(value string) bool { return names[value] || len(value) < minWord })
	for _, f := range files {
		p.markPasswords(f, distinct, words)
		for _, place := range f.text.Places() { // an encoded password and a doubtful value are new secrets
			f.addPassword(v, place)
		}
		f.addContent(p.m, v)
	}
	issued := certfile.ReadIssued(p.m.host.Root)
	for _, f := range files {
		if issued.HasCopyAt(p.m.host.path(f.path)) {
			f.leaveToCertbot()
		}
		if f.obstacle != "" {
			f.noteEncrypted(v)
		}
	}
	for _, value := range ordinary {
		v.byValue[value].noteMentions(files)
	}
	if p.isSurvey {
		p.noteCopies(v, files)
	}
	v.orderRoles()
}

func (f *adoptedFile) addPassword(v *vault, place passwords.Place) *password {
	hint := cmp.Or(place.Name, "password")
	if place.IsDoubtful {
		hint = cmp.Or(place.Name, filepath.Base(f.path))
	}
	if place.IsDoubtful && mustBeEncrypted(f.file) { // the first word of an unknown line may be a secret too
		hint = filepath.Base(f.path)
	}
	if place.IsHash && !strings.Contains(strings.ToLower(hint), "hash") {
		hint += "-hash"
	}
	isNew := v.byValue[place.Value] == nil
	pw := v.add(place.Value, f.role.prefixed(hint))
	pw.isDoubtful = place.IsDoubtful && (pw.isDoubtful || isNew)
	return pw
}

// isConffile reports whether a package has shipped the file, and not only its directory.
func (f *adoptedFile) isConffile() bool { return f.of != nil && f.of.Conffiles[f.path] != "" }

// names returns what the host calls its accounts, databases and directories.
func (p *proposal) names() map[string]bool {
	names := map[string]bool{}
	for name := range p.m.facts.Users {
		names[name] = true
	}
	for _, r := range p.roles {
		for _, x := range r.Resources {
			if x.Type == "" {
				continue
			}
			_, name, _ := strings.Cut(x.ID(), ":")
			for part := range strings.FieldsFuncSeq(name, func(r rune) bool { return r == '/' || r == '#' }) {
				names[part] = true
			}
		}
	}
	return names
}

// vocabulary returns the words in the host's names, and in the names of the packages' files and of the containers and their images.
func (m *Machine) vocabulary(names map[string]bool) passwords.Vocabulary {
	inNames := sync.OnceValue(func() map[string]bool { return wordsOfPaths(maps.Keys(names)) })
	return func(word string) bool { return m.ownWords()[word] || inNames()[word] }
}

// ownWords returns the part of the vocabulary that is the same for all names.
func (m *Machine) ownWords() map[string]bool {
	if m.words != nil {
		return m.words
	}

	m.words = wordsOfPaths(maps.Keys(m.owners))
	for _, c := range m.facts.Docker.Containers {
		image, _, _ := strings.Cut(c.Image, "@")
		for _, word := range passwords.Words(c.Name + " " + image) {
			m.words[word] = true
		}
	}
	return m.words
}

// wordsOfPaths returns the words in the last elements of some paths.
func wordsOfPaths(paths iter.Seq[string]) map[string]bool {
	all := map[string]bool{}
	for path := range paths {
		for _, word := range passwords.Words(filepath.Base(path)) {
			all[word] = true
		}
	}
	return all
}

// readTexts finds the passwords in the files of all roles. The files of packages come first, so that a server names its password.
func (p *proposal) readTexts(names map[string]bool) []*adoptedFile {
	var shipped, packaged, others []*adoptedFile
	vocabulary := p.m.vocabulary(names)
	reads := p.composeReads()
	add := func(r *Role, x *Resource) {
		if x.from == nil || p.isSubtracted(*x) {
			return
		}
		f := &adoptedFile{file: x.from, role: r, resource: x}
		source := passwords.File{Path: f.path, Content: string(f.raw), IsPrivate: isHidden(f.file), IsSecret: f.use == secretFile,
			Vocabulary: vocabulary, Compose: reads[f.path]}
		f.text = passwords.Read(source)
		if f.text.IsSensitive() || f.text.HasSecret() { // only then is the package's version worth a download
			source.IsPublic = p.m.publicLines(f.file)
			f.text = passwords.Read(source)
		}
		switch {
		case f.isConffile():
			shipped = append(shipped, f)
		case f.of != nil:
			packaged = append(packaged, f)
		default:
			others = append(others, f)
		}
	}
	for _, r := range p.sortedRoles() {
		for i := range r.Resources {
			add(r, &r.Resources[i])
		}
		for i := range r.revealed {
			add(r, &r.revealed[i].resource)
		}
	}
	return slices.Concat(shipped, packaged, others)
}

// markPasswords finds the host's passwords in a file where nothing else reveals them, and the doubtful values. It decides whether it can be text.
func (p *proposal) markPasswords(f *adoptedFile, distinct, words []string) {
	mark := func() {
		f.text.Mark(distinct)
		f.text.MarkArguments(words)
		f.text.MarkEncoded(slices.Concat(distinct, words))
	}
	mark()
	if f.text.IsPublic == nil && len(f.text.DoubtsAsItIs()) > 0 {
		source := f.text.File
		source.IsPublic = p.m.publicLines(f.file)
		f.text = passwords.Read(source)
		mark()
	}
	switch {
	case f.plain:
		f.notePlain()
	case len(bytes.TrimSpace(f.raw)) > 0: // an empty secret would be an error
		f.text.MarkDoubtful()
		f.obstacle = f.text.Obstacle()
	}
	if f.obstacle != "" {
		f.text.ForgetDoubtful()
	}
}

// addContent gives the resource its content, as text or as a secret.
func (f *adoptedFile) addContent(m *Machine, v *vault) {
	r, x := f.role, f.resource
	text := f.template(v)
	isEncrypted := (f.obstacle != "" || mustBeEncrypted(f.file)) && f.hasOwnText(text)
	if !isEncrypted {
		f.obstacle = ""
	}

	isPlain := !isEncrypted && !f.hasPlaceholders
	if x.Type != "file" && isPlain { // a cron_job has its text already
		return
	}
	if x.Type != "file" {
		*x = m.fileResource(f.file)
	}

	switch {
	case isPlain && f.needsSource():
		x.SetContent("source", r.store(f.path, f.raw))
		return
	case isPlain:
		x.SetContent(r.public(f.path, f.raw))
		return
	case !isEncrypted:
		x.SetContent("source", r.store(f.path, text))
	case f.isDeclared:
		x.Comment = staysEncrypted(f.path, cmp.Or(string(f.obstacle), "not every user may read it"))
		return
	default:
		x.SetContent("content", v.keepFile(r, f.path, text))
		x.mayBePlain = f.obstacle == ""
	}

	if f.hasPlaceholders {
		x.Set("secrets", f.secrets(v))
		f.noteUnguarded()
	}
	x.Set("mode", modeOf(f.info)) // only a mode that is written out may let everybody read a secret
	if unitFile().MatchString(f.path) {
		x.Comment = strings.TrimSpace(x.Comment + "\n" + allowUnitSecret)
	}
}

func staysEncrypted(path, reason string) string {
	return path + " stays encrypted whole, because " + reason + "; if it has no secret, add --plain"
}

// template returns the text with its placeholders. If it cannot have any, it returns the file as it is.
func (f *adoptedFile) template(v *vault) []byte {
	if len(f.text.Places()) == 0 || (f.obstacle != "" && !f.text.CanHavePlaceholders()) {
		return f.raw
	}
	text, err := f.text.Template(func(value string) string { return v.byValue[value].name })
	if err != nil {
		f.obstacle = cmp.Or(f.obstacle, passwords.Inseparable)
		return f.raw
	}
	f.hasPlaceholders = true
	return []byte(text)
}

// hasOwnText reports whether the result of template has anything besides placeholders and white space.
func (f *adoptedFile) hasOwnText(text []byte) bool {
	if f.hasPlaceholders {
		text = secretPlaceholder().ReplaceAll(text, nil)
	}
	return len(bytes.TrimSpace(text)) > 0
}

// needsSource reports whether even a short text stays out of the manifest, where it would look like a secret or a template of gyrum.
func (f *adoptedFile) needsSource() bool {
	text := f.text.Content
	return f.plain || f.isDeclared || f.use == composeFile || f.use == variablesFile || catalog.Conceal(text) != text || strings.Contains(text, "{{")
}

// secrets returns the references for the placeholders of the file.
func (f *adoptedFile) secrets(v *vault) map[string]any {
	refs := map[string]any{}
	for _, place := range f.text.Places() {
		pw := v.byValue[place.Value]
		refs[pw.name] = pw.use(f.role)
		if same := v.byValue[place.Meant]; same != nil && same != pw {
			f.role.Notes = append(f.role.Notes, fmt.Sprintf("%s has the password %s in an encoding or with escapes that no filter writes, so that spelling is the secret %s; rotate both",
				f.path, same.name, pw.name))
		}
	}
	return refs
}

// notePlain names what would have been a secret, had the user not asked for the file as text.
func (f *adoptedFile) notePlain() {
	if doubts := f.text.Doubts(); len(doubts) > 0 {
		f.role.Notes = append(f.role.Notes, "--plain has written what may be a secret in "+describeLines(doubts)+" of "+f.path+" to the catalog")
	}
	if obstacle := f.text.Obstacle(); obstacle != "" {
		f.role.Notes = append(f.role.Notes, "--plain has written "+f.path+" to the catalog, although "+string(obstacle))
	}
}

// noteUnguarded warns of a password that neither filter for Compose can write as it is spelled.
func (f *adoptedFile) noteUnguarded() {
	line := f.text.Unguarded()
	if line > 0 {
		f.role.Notes = append(f.role.Notes, fmt.Sprintf("line %d of %s has a password with characters that Compose may read as syntax; when you rotate it, give its placeholder the filter %s",
			line, f.path, f.text.Compose.Filter))
	}
}

// describeLines lists doubted lines, each with the name that it begins with.
func describeLines(doubts []passwords.Doubt) string {
	var lines []string
	for _, doubt := range doubts {
		lines = append(lines, withKey(fmt.Sprint("line ", doubt.Line), doubt))
	}
	return strings.Join(lines, ", ")
}

func withKey(place string, doubt passwords.Doubt) string {
	return strings.TrimSuffix(place+" ("+doubt.Key+")", " ()")
}

// noteEncrypted explains why a file is encrypted whole, unless it is a key or a binary file, and which rotations do not reach it.
func (f *adoptedFile) noteEncrypted(v *vault) {
	var shared []string
	for _, place := range f.text.Places() {
		pw := v.byValue[place.Value]
		if !f.hasPlaceholders && (len(pw.users) > 0 || pw.ref.Ref != "") {
			shared = append(shared, pw.name)
		}
	}
	note := f.path + " is encrypted whole, because " + string(f.obstacle) + "; change it with gyrum secret edit"
	if len(shared) > 0 {
		note += ", also when you rotate " + strings.Join(sortedSet(shared), " or ")
	} else if f.obstacle == passwords.Key || f.obstacle == passwords.Binary {
		return
	}
	f.role.Notes = append(f.role.Notes, note)
}

// noteMentions names the files in which an ordinary password also stands as a word, where it stays.
func (pw *password) noteMentions(files []*adoptedFile) {
	var paths []string
	for _, f := range files {
		if f.text.Mentions(pw.value) {
			paths = append(paths, f.path)
		}
	}
	if len(paths) > 0 && len(pw.users) > 0 {
		r := pw.users[0]
		r.Notes = append(r.Notes, fmt.Sprintf("the password %s is an ordinary word or name, which adopt has replaced only where it is a password; it also stands in %s, so write its placeholder where that is the password, and rotate it",
			pw.name, firstOf(paths)))
	}
}
