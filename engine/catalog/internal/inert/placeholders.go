package inert

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/expand"
	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/util/lazy"
)

// orLiteral ends the hint about text that may be meant literally.
const orLiteral = "; for literal text, write # lint:allow " + manifest.RulePlaceholder + " above the resource"

var (
	// variable matches a variable in a template of Ansible. Other languages write $name, .name, or no spaces.
	variable = lazy.Regexp(`\{\{ ([a-z_][\w.]*)( ?\|[^}]*)? \}\}`)
	// action matches a value in a template of gyrum.
	action = lazy.Regexp(`\{\{-? *\.values\.([\w.]+)`)
	// keywords of Go's templates look like variables.
	keywords = []string{"end", "else", "break", "continue"}
)

// placeholders reports placeholders in the fields of a resource that nothing fills in.
func (f *finder) placeholders(d *manifest.Declared) {
	const declare = "write ${value:%s}, and declare it under values in the role" + orLiteral
	if bytes.Contains(d.Declared, []byte("{{")) {
		m := variable().FindSubmatch(d.Declared)
		if m != nil && !slices.Contains(keywords, string(m[1])) {
			f.warn(d, manifest.RulePlaceholder, fmt.Sprintf("gyrum does not fill in {{ %s }}", m[1]), fmt.Sprintf(declare, m[1]))
		}
		m = action().FindSubmatch(d.Declared)
		if m != nil {
			f.unfilled(d, fmt.Sprintf("only a template expands {{.values.%s}}", m[1]), fmt.Sprintf(declare, m[1]), true)
		}
	}
	if !bytes.Contains(d.Declared, []byte("${")) {
		return
	}
	if p := expand.Placeholder(string(d.Declared)); p != "" {
		f.unfilled(d, p+" stays literal text in a role without values", "declare the role's values, or add values: {}",
			expand.HasOwnPlaceholder(strings.ReplaceAll(string(d.Declared), `\n`, "\n")))
	}
}

// unfilled reports a placeholder that only a role with values fills in.
func (f *finder) unfilled(d *manifest.Declared, message, hint string, isFact bool) {
	found := f.warn(d, manifest.RulePlaceholder, message, hint)
	found.WithoutValues = true
	found.IsFact = isFact
}

// maxScanned is the size of the largest source in which placeholders count.
const maxScanned = 1 << 20

// source reports a placeholder in a source of a role without values. It reads only the sources that mention values,
// and returns what it has read.
func (f *finder) source(d *manifest.Declared, dir *tree.Directory) []byte {
	if d.Content == nil || d.Content.Size > maxScanned {
		return nil
	}
	if _, mentions := dir.MentionsValues.Load(d.Content.Source); !mentions {
		return nil
	}
	raw, err := d.Content.Open()
	if err != nil {
		return nil // validation reports it
	}
	literal := string(action().Find(raw))
	if literal != "" {
		literal += "}}"
	}
	if bytes.Contains(raw, []byte("${value:")) && !expand.HasShellValue(string(raw)) {
		literal = cmp.Or(expand.Placeholder(string(raw)), literal)
	}
	if literal != "" {
		f.unfilled(d, literal+" stays literal text in "+d.Content.Source,
			"declare the role's values, and name the file in template in place of source"+orLiteral,
			action().Match(raw) || expand.HasOwnPlaceholder(string(raw)))
	}
	return raw
}

// stray reports any other reference in the fields or the source of a role without values.
func (f *finder) stray(d *manifest.Declared, source []byte) {
	literal := cmp.Or(expand.Stray(string(d.Declared)), expand.Stray(string(source)))
	if literal != "" {
		found := f.warn(d, manifest.RuleSlip, literal+" stays literal text", expand.StrayHint+orLiteral)
		found.WithoutValues = true
		found.AllowedAs = manifest.RulePlaceholder
	}
}
