package adopt

import (
	"bytes"
	"errors"
	"os"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
)

// Excuse finds the resources of newly written roles that have no effect on the host either, such as a file whose name cron skips. It
// marks them in their manifests, so that neither lint nor a check reports them, and returns a note for each. It exists for gyrum adopt.
func Excuse(root *os.Root, roles []*Role) (notes []string, err error) {
	c, err := catalog.Open(root.Name())
	if err != nil {
		return nil, err
	}
	defer c.Close()
	findings, _ := lint.Catalog(c, lint.Options{}) // the error concerns only the versions in git
	for _, r := range roles {
		name, isChanged := catalog.Locate(root.FS(), path.Join("host-roles", r.Name+".yaml")), false
		if raw, readErr := root.ReadFile(name); readErr != nil || !bytes.Equal(raw, r.YAML()) { // the manifest is older than the role
			continue
		}
		for _, f := range findings {
			at := slices.IndexFunc(r.Resources, func(x Resource) bool { return x.Type != "" && strings.HasPrefix(f.Message, x.ID()+": ") })
			if f.Pos.File != name || at < 0 || !slices.Contains([]string{lint.RuleSkipped, lint.RuleMode, "cron-step", "job-ignored", lint.RuleFilled}, f.Rule) {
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
			err = errors.Join(err, rewrite(root, name, r.YAML()))
		}
	}
	return notes, err
}
