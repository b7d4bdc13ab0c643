package discover

import (
	"bytes"
	"errors"
	"os"
	"path"
	"slices"
	"strings"

	"gyrum.ai/app/discover/role"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/internal/drift"
)

// Excuse finds the resources of newly written roles that have no effect on the host either, such as a file whose name cron skips. It
// marks them in their manifests, so that neither lint nor a check reports them, and returns a note for each. It exists for gyrum adopt.
func Excuse(root *os.Root, roles []*Role) (notes []string, err error) {
	if !slices.ContainsFunc(roles, func(r *Role) bool { return r.isWholeManifest(root) }) {
		return nil, nil // lint would render each host of the catalog in vain
	}

	c, err := catalog.Open(root.Name())
	if err != nil {
		return nil, err
	}
	defer c.Close()
	findings, _ := lint.Catalog(c, lint.Options{}) // the error concerns only the versions in git
	return excuse(root, roles, findings)
}

// ExcuseSkipped is Excuse for the skipped files that only a check of the new roles finds.
func ExcuseSkipped(root *os.Root, roles []*Role, report *drift.Report) (notes []string, err error) {
	var findings []catalog.Finding
	for _, it := range report.Items {
		warnings := append([]drift.Reason{it.Reason}, it.Warnings...)
		at := slices.IndexFunc(warnings, func(w drift.Reason) bool { return w.Code == drift.SkippedFile })
		if at < 0 {
			continue
		}

		p := drift.ProblemOf(drift.SkippedFile, it.Resource.ID, warnings[at].Text)
		findings = append(findings, catalog.Finding{Pos: drift.Position{File: manifestOf(root, it.Role)},
			Rule: lint.RuleSkipped, Message: p.Resource + ": " + p.Fact, Hint: p.Remedy})
	}
	return excuse(root, roles, findings)
}

func manifestOf(root *os.Root, role string) string {
	return catalog.Locate(root.FS(), path.Join("host-roles", role+".yaml"))
}

// isWholeManifest reports whether the catalog has exactly this role, and no older or extended one.
func (r *Role) isWholeManifest(root *os.Root) bool {
	raw, err := root.ReadFile(manifestOf(root, r.Name))
	return err == nil && bytes.Equal(raw, r.YAML())
}

func excuse(root *os.Root, roles []*Role, findings []catalog.Finding) (notes []string, err error) {
	excusable := []string{lint.RuleSkipped, lint.RuleMode, "cron-step", "job-ignored", lint.RuleFilled}
	byFile := map[string][]catalog.Finding{}
	for _, f := range findings {
		if slices.Contains(excusable, f.Rule) {
			byFile[f.Pos.File] = append(byFile[f.Pos.File], f)
		}
	}

	for _, r := range roles {
		name, isChanged := manifestOf(root, r.Name), false
		if len(byFile[name]) == 0 || !r.isWholeManifest(root) {
			continue
		}
		for _, f := range byFile[name] {
			at := slices.IndexFunc(r.Resources, func(x Resource) bool { return x.Type != "" && strings.HasPrefix(f.Message, x.ID()+": ") })
			if at < 0 {
				continue
			}
			x := &r.Resources[at]
			isChanged = true
			if f.Rule == lint.RuleFilled { // as {{ title }} in a template of the application
				x.Comment = strings.TrimSpace(x.Comment + "\nThe text is not a template of gyrum.\nlint:allow " + f.Rule)
				continue
			}
			x.Comment = strings.TrimSpace(x.Comment + "\nAs on the adopted host, " + strings.TrimPrefix(f.Message, x.ID()+": ") + ".\nlint:allow " + f.Rule)
			notes = append(notes, f.Message+"; if that is not intended, "+f.Hint)
		}
		if isChanged {
			err = errors.Join(err, role.Rewrite(root, name, r.YAML()))
		}
	}
	return notes, err
}
