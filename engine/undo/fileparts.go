package undo

import (
	"fmt"
	"regexp"
	"strings"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/lazy"
)

// This file compares the lines, blocks and settings of one file.

// filePart is a line, a block or a setting, prepared for the comparison with many others.
type filePart struct {
	// file is the real path of its file.
	id, file string
	// text is that of a line or a block, and folded its foldKey.
	text, folded    string
	isLine, isBlock bool
	// match is nil for a part without such a pattern.
	match func() (*regexp.Regexp, error)
	// key is the foldKey of a setting's key, and name its settingName. Other parts have no name.
	key, name string
}

func (f *facts) filePartOf(r *drift.Resource) *filePart {
	line, block := r.Text("line"), r.Text("block")
	p := &filePart{
		id: r.ID, file: f.realPath(r.Text("path")),
		text: line + block, folded: foldKey(line + block), isLine: line != "", isBlock: block != "",
	}

	if pattern := r.Text("match"); pattern != "" {
		p.match = sync.OnceValues(func() (*regexp.Regexp, error) { return regexp.Compile(pattern) })
	}
	if r.Traits().Render == drift.RenderEntry {
		p.key, p.name = foldKey(r.Text("key")), settingName(r)
	}
	return p
}

// overlapInFile reports whether two lines, blocks or settings may be the same text of one file.
func (f *facts) overlapInFile(old, r *drift.Resource) bool {
	return old.Traits().Shared && r.Traits().Shared && f.filePartOf(old).overlaps(f.filePartOf(r))
}

// overlaps reports whether a later part may be the same text of the same file.
func (p *filePart) overlaps(later *filePart) bool {
	switch {
	case p.file != later.file:
		return false
	case p.name != "" && later.name != "": // a key of JSON can contain others
		return strings.HasPrefix(p.name, later.name) || strings.HasPrefix(later.name, p.name)
	case p.name != "":
		return strings.Contains(later.folded, p.key)
	case later.name != "":
		return strings.Contains(p.folded, later.key)
	case p.isBlock:
		return later.isLine && containsLines(p.text, later.text)
	}
	return later.mayReplace(p.text) || containsLines(later.text, p.text)
}

func (p *filePart) mayReplace(line string) bool {
	if p.match == nil {
		return false
	}

	pattern, err := p.match()
	return err != nil || pattern.MatchString(line)
}

// settingName returns the sections and the key of a setting, each followed by a line feed.
func settingName(r *drift.Resource) string {
	sections := []any{r.Text("section")}
	if sections[0] == "" {
		sections, _ = fieldsOf(r.Declared)["section"].([]any)
	}

	var name strings.Builder
	for _, part := range append(sections, r.Text("key")) {
		fmt.Fprintln(&name, part)
	}
	return foldKey(name.String())
}

var separators = strings.NewReplacer("-", "", "_", "", " ", "")

// foldKey removes the differences of spelling that some programs ignore in keys.
func foldKey(key string) string { return separators.Replace(strings.ToLower(key)) }

var secretPlaceholder = lazy.Regexp(`\$\{secret:[^}]*\}`)

// containsLines reports whether a file has a text as whole lines, with any value for each secret in it.
func containsLines(file, text string) bool {
	text = strings.TrimSuffix(text, "\n")
	if !strings.Contains(text, "\n") && !strings.Contains(text, "${secret:") {
		return hasWholeLine(file, text)
	}

	pieces := secretPlaceholder().Split(text, -1)
	for i, piece := range pieces {
		pieces[i] = strings.ReplaceAll(regexp.QuoteMeta(piece), "\n", `\r?\n`)
	}
	found, err := regexp.MatchString(`(?m)^`+strings.Join(pieces, `(?s:.*)`)+`\r?$`, file)
	return found || err != nil // a block that is too large for a pattern may be there
}

func hasWholeLine(file, wanted string) bool {
	for line := range strings.SplitSeq(file, "\n") {
		if line == wanted || strings.TrimSuffix(line, "\r") == wanted {
			return true
		}
	}
	return false
}
