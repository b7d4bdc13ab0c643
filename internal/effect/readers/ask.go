package readers

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/lazy"
)

// This file asks the programs what they make of the files that an apply has changed.

// maxComplaints is how many complaints of one source about one file are kept.
const maxComplaints = 5

// counted matches the words for what programs count when they have loaded a file.
const counted = `(errors?|warn(ing)?s?|fail(ed|ures?)|ignored|skipped|invalid|unknown|unused|missing|duplicates?|bad|deprecated)\b`

var (
	// ignoring matches a message about something that a program does not use, and objecting any other objection.
	ignoring  = lazy.Regexp(`(?i)\b(ignor|unknown|unused|unrecogni|unsupported|invalid|no effect|not defined)`)
	objecting = lazy.Regexp(`(?i)\b(warn(ing)?|errors?|fail(s|ed|ure)?|fatal|cannot|can't|could ?n[o']t|unable|denied|bad|illegal|malformed|unexpected|` +
		`duplicate|missing|skipp(ed|ing)|deprecated|no such|not (a )?(valid|allowed|permitted|supported|recogni.ed|found))\b`)
	// harmless matches advice about something that works, what a copy without a network causes, and the records of commands, which quote anything.
	harmless = lazy.Regexp(`below legacy directory|is obsolete, automatically|[Tt]his is (not |un)safe|is not formatted|not found in OCSP responder|CMD \(|COMMAND=`)
	// noneOf matches a count of zero, as in "0 errors", "without warnings" and "failed=0".
	noneOf = lazy.Regexp(`(?i)(^|[\s(\[,])(0|no|zero|without( any)?) +((syntax|fatal|new|lines?|keys?) +)?` + counted + `(,? +(or|and) +` + counted + `)?|` +
		`\b` + counted + `["']? *[:=] *(0|none|null|false)(\s*($|[,;)}\]]|\.(\s|$))|\s+(?P<next>\w+ *[:=]))`)
	// fileName matches the words of a message that can name a file, with the number of a line.
	fileName = lazy.Regexp(`([\w/.@~+\\-]*\w)(?:["']?[:,]? ?(?:line )?(\d+))?`)
)

// Begin notes the state of the host before the first change.
func (a *Apply) Begin() {
	a.began = time.Now()
	a.survey.isChanging.Store(true)
	a.search, a.obstaclesBefore = a.firstSearch()
}

// LookAhead implements Loads.
func (a *Apply) LookAhead() { a.firstSearch() }

// MayLoad notes that a service may start or reload in this apply.
func (a *Apply) MayLoad() { a.mayHaveLoaded.Store(true) }

// mention is a file that a message names.
type mention struct {
	file string
	// line is 0 if the message has none.
	line int
	// rest is the message without the file, whose name could be taken for an objection.
	rest string
}

func (m mention) objects() bool {
	statement := m.statement()
	return ignoring().MatchString(statement) || objecting().MatchString(statement)
}

// statement returns the message without the words that only look like an objection: other paths, and counts of zero.
func (m mention) statement() string {
	text := absolutePath().ReplaceAllString(m.rest, " ")
	for noneOf().MatchString(text) {
		text = noneOf().ReplaceAllString(text, " ${next}")
	}
	return text
}

// fileNames finds files in messages: by their paths, or by a base name with an extension that only one of them has.
type fileNames map[string]string

func namesOf(files []string) fileNames {
	names := fileNames{}
	for _, file := range files {
		base := path.Base(file)
		_, isTaken := names[base]
		if isTaken || path.Ext(base) == "" || unitfile.IsUnit(base) {
			names[base] = ""
		} else {
			names[base] = file
		}
		names[file] = file
		if strings.HasPrefix(file, "/usr/lib/") {
			names[strings.TrimPrefix(file, "/usr")] = file
		} else if strings.HasPrefix(file, "/lib/") {
			names["/usr"+file] = file
		}
	}
	return names
}

func (n fileNames) in(message string) (m mention, found bool) {
	for _, match := range fileName().FindAllStringSubmatch(message, -1) {
		m.file = n[match[1]]
		if m.file == "" {
			continue
		}
		line, err := strconv.Atoi(match[2])
		if err == nil {
			m.line = line
		}
		m.rest = strings.ReplaceAll(message, match[1], "")
		return m, !harmless().MatchString(message)
	}
	return m, false
}

// complaintOf completes a complaint of a program about a file.
func (a *Apply) complaintOf(ctx context.Context, c complaint, program string, m mention, message string) complaint {
	s := a.survey
	c.Path = m.file
	c.State = s.stateFor(c)
	c.Resource = a.edited[m.file]
	declaring := s.resourcesByPath()[m.file]
	if c.Resource == "" && len(declaring) > 0 {
		c.Resource = declaring[0].ID
	}
	lines := s.linesOf(m.file)
	if slices.ContainsFunc(declaring, declares.Part) && m.line > 0 && m.line <= len(lines) {
		c.Line = s.keyedDigest(lines[m.line-1])
	}
	c.Text = program + " complains: " + unitlog.Line(message, func(text string) string { return a.writer.Hide(ctx, text) })
	if a.mayHaveSecret(m.file, declaring) { // a message can quote a part of it, which nothing would recognize
		place := m.file
		if m.line > 0 {
			place += ":" + strconv.Itoa(m.line)
		}
		c.Text = fmt.Sprintf("%s complains about %s; the message is not shown, because the file may have a secret", program, place)
	}
	return c
}

func (a *Apply) mayHaveSecret(file string, declaring []*drift.Resource) bool {
	if a.survey.undoing || len(declaring) == 0 { // the catalog does not know the file's secrets
		found, _, err := a.survey.host.Tree().Follow(file)
		return err != nil || found.Private
	}
	return slices.ContainsFunc(declaring, func(res *drift.Resource) bool { return len(res.Secrets) > 0 || declares.Placeholders(res) })
}

// limited appends a complaint unless its file has enough.
func limited(all []complaint, file string, next func() complaint) []complaint {
	count := 0
	for _, c := range all {
		if c.Path == file {
			count++
		}
	}
	if count >= maxComplaints {
		return all
	}
	return append(all, next())
}

// inspection returns the command that asks a program about some files.
func inspection(service services.Service, files []string) Command {
	return Command{Argv: slices.Concat([]string{"/bin/sh", "-c", service.Inspection, "sh"}, files), WholeOutput: true}
}

// inspect asks the programs that have a changed file or an earlier complaint about all their declared files.
func (a *Apply) inspect(ctx context.Context, recorded []complaint) (all []complaint) {
	earlier := slices.DeleteFunc(slices.Clone(recorded), func(c complaint) bool { return c.From != fromInspection })
	due := slices.Collect(maps.Keys(a.edited))
	for _, c := range earlier {
		due = append(due, c.Path)
	}
	var asked []services.Service
	var files [][]string
	var commands []Command
	for _, service := range services.All() {
		if service.Inspection == "" || !slices.ContainsFunc(due, service.Covers) || !(diskFiles{a.survey.host}).exists(service.Program) {
			continue
		}
		own := slices.AppendSeq(slices.Clone(due), maps.Keys(a.survey.resourcesByPath()))
		own = slices.DeleteFunc(own, func(file string) bool { return !service.Covers(file) })
		slices.Sort(own)
		own = slices.Compact(own)
		asked = append(asked, service)
		files = append(files, own)
		commands = append(commands, inspection(service, own))
	}
	if len(commands) == 0 {
		return nil
	}
	outcomes, err := a.preview(ctx, nil, commands)
	if errors.Is(err, ErrNoPreview) { // each change has a note
		return a.survey.standing(ctx, earlier)
	}
	if err != nil {
		return append(a.survey.standing(ctx, earlier), a.unanswered(files[0][0], asked[0].Name+" accepts", err))
	}
	for i, o := range outcomes {
		names := namesOf(files[i])
		for line := range strings.Lines(o.Output) {
			line = strings.TrimPrefix(line, services.Remark)
			m, found := names.in(line)
			isFinding := ignoring().MatchString(line) || strings.Contains(line, "Refusing")
			if !found && isFinding {
				m, found = definitionIn(line, files[i])
			}
			if found {
				all = limited(all, m.file, func() complaint { return a.complaintOf(ctx, complaint{From: fromInspection}, asked[i].Name, m, line) })
			}
		}
	}
	return all
}

// definitionIn returns a file of the unit with whose name a message of systemd begins.
func definitionIn(message string, files []string) (mention, bool) {
	unit, _, _ := strings.Cut(message, ": ")
	at := slices.IndexFunc(files, func(file string) bool { return unitfile.IsUnit(unit) && unitfile.Defines(file, unit) })
	if at < 0 {
		return mention{}, false
	}
	return mention{file: files[at]}, true
}

func (a *Apply) unanswered(file, question string, err error) complaint {
	c := complaint{From: fromNobody, Path: file, Resource: a.edited[file], Text: fmt.Sprintf("gyrum cannot tell whether %s %s: %v", question, file, err)}
	c.State = a.survey.stateFor(c)
	return c
}

// notePassed keeps the remarks of tests until the files have taken their places.
func (a *Apply) notePassed(tests []*Test) {
	byFile := map[string][]*Test{}
	for _, test := range tests {
		for file := range test.paths {
			byFile[file] = append(byFile[file], test)
		}
	}
	a.passing.Lock()
	defer a.passing.Unlock()
	maps.Copy(a.passed, byFile)
}

// heardFromTests returns the lines in which tests that passed have said that their programs ignore a part of a changed file.
func (a *Apply) heardFromTests(ctx context.Context) (all []complaint) {
	for _, file := range slices.Sorted(maps.Keys(a.passed)) {
		for _, test := range a.passed[file] {
			hasRemarks := a.edited[file] != "" && test.service.Inspection == "" && strings.Contains(test.remarks, path.Base(file))
			if !hasRemarks {
				continue
			}
			for line := range strings.Lines(test.remarks) {
				m, found := namesOf([]string{file}).in(line)
				if found && ignoring().MatchString(m.statement()) {
					all = limited(all, file, func() complaint { return a.complaintOf(ctx, complaint{From: fromTest}, test.service.Name, m, line) })
				}
			}
		}
	}
	return all
}

// searchJournal returns the complaints about changed files that services have logged since, and did not log at their previous load.
func (a *Apply) searchJournal(ctx context.Context, recorded []complaint) (all []complaint) {
	s := a.survey
	if s.journal == nil || len(a.edited) == 0 || !a.mayHaveLoaded.Load() {
		return nil
	}
	files := slices.Sorted(maps.Keys(a.edited))
	messages, err := unitlog.All(ctx, s.journal, a.began)
	if err != nil {
		return []complaint{a.unanswered(files[0], "a service complains about", err)}
	}
	names := namesOf(files)
	seen := map[string]bool{}
	for _, message := range messages {
		m, found := names.in(message.Text)
		objects := message.IsWarning || m.objects()
		if !found || !objects || seen[identity(message.Text)] || !s.isAfterChange(message, m.file) {
			continue
		}
		seen[identity(message.Text)] = true
		c := complaint{From: fromJournal, Path: m.file, Unit: message.Unit, At: message.At.UnixNano(), Message: s.keyedDigest(identity(message.Text))}
		program := cmp.Or(message.Unit, "a program")
		isNew := slices.ContainsFunc(recorded, func(old complaint) bool { return old.Message == c.Message }) || !a.wasLoggedBefore(ctx, c)
		if isNew && !s.isWithdrawn(ctx, c) {
			all = limited(all, m.file, func() complaint { return a.complaintOf(ctx, c, program, m, message.Text) })
		}
	}
	slices.Reverse(all)
	return all
}

// isAfterChange reports whether a message can be about the present state of a file.
func (s *Survey) isAfterChange(message unitlog.Message, file string) bool {
	found, _, err := s.host.Tree().Follow(file)
	return err != nil || message.At.UnixNano() >= found.CTime
}

func (a *Apply) wasLoggedBefore(ctx context.Context, c complaint) bool {
	if c.Unit == "" {
		return false
	}
	_, logged, err := unitlog.OfLoad(ctx, a.survey.journal, c.Unit, a.began)
	return err == nil && a.survey.repeats(logged, c)
}
