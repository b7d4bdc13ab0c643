package starter

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/evaluate"
)

// ToCUE replaces a role's YAML manifest in the catalog in dir with one in CUE, and returns both files. reopen reads the catalog again.
func ToCUE(c *catalog.Catalog, dir, role string, reopen func() (*engine.Catalog, error)) (from, to string, err error) {
	from, to = c.Role(role).File, rolesDir+"/"+role+".cue"
	text, err := convertRole(c, role, from, to)
	if err != nil {
		return "", "", err
	}
	before, _ := renderedRole(c, role)
	return from, to, replaceRole(filepath.Join(dir, from), filepath.Join(dir, to), text, func() error { return sameRole(reopen, role, before) })
}

// convertRole returns the YAML role in the file from as CUE.
func convertRole(c *catalog.Catalog, role, from, to string) (string, error) {
	name, raw := to, []byte(c.AsCUE(role))
	if len(raw) == 0 {
		var err error
		if raw, err = fs.ReadFile(c.Files(), from); err != nil {
			return "", err
		}
		raw, _ = c.Tidy(from, raw)
		if _, left := c.Tidy(from, raw); len(left) > 0 { // CUE would read them differently
			return "", fmt.Errorf("correct this first: %s", left[0])
		}
		name = from
	}
	text, err := (&evaluate.Program{}).Convert(name, raw)
	if err != nil {
		return "", fmt.Errorf("%s: %w", from, err)
	}
	return text, nil
}

// replaceRole replaces the file from with the file to. It takes that back if verify fails.
func replaceRole(from, to, text string, verify func() error) error {
	aside := filepath.Join(filepath.Dir(from), "."+filepath.Base(from)+".old") // a catalog ignores hidden files
	if err := writeNew(to, text); err != nil {
		return err
	}
	if err := os.Rename(from, aside); err != nil {
		return errors.Join(err, os.Remove(to))
	}
	if err := verify(); err != nil {
		return errors.Join(err, os.Rename(aside, from), os.Remove(to))
	}
	return os.Remove(aside)
}

// sameRole returns an error unless a role's manifest is the same as before for each host.
func sameRole(open func() (*engine.Catalog, error), role string, before map[string]string) error {
	c, err := open()
	if err != nil {
		return err
	}
	defer c.Close()
	after, found := renderedRole(c.Catalog, role)
	for _, host := range slices.Sorted(maps.Keys(before)) {
		if len(found[host]) > 0 {
			return fmt.Errorf("nothing is changed, because the role in CUE would fail for the host %s: %s", host, found[host][0])
		}
		if after[host] != before[host] {
			return fmt.Errorf("nothing is changed, because the role in CUE would give the host %s another manifest; write each value in the type of its field", host)
		}
	}
	return nil
}

// renderedRole returns, by host, the digest of each plan with a role, or the errors.
func renderedRole(c *catalog.Catalog, role string) (digests map[string]string, errs map[string][]catalog.Finding) {
	digests, errs = map[string]string{}, map[string][]catalog.Finding{}
	c.PlansWithRole(role, func(host string, plan *catalog.HostPlan, found []catalog.Finding) {
		if plan == nil {
			errs[host] = found
		} else {
			digests[host] = plan.Digest
		}
	})
	return digests, errs
}

// writeNew writes a file that does not exist yet.
func writeNew(name, content string) error {
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	_, err = f.WriteString(content)
	return cmp.Or(err, f.Close())
}
