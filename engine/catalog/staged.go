package catalog

import (
	"os"
	"path/filepath"

	"gyrum.ai/engine/catalog/internal/pin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/git"
)

// RuleUntracked is advice about a file of the catalog that the coming commit lacks.
const RuleUntracked = "untracked-file"

// Staged writes the catalog as the coming commit has it into an empty directory. index is the
// GIT_INDEX_FILE that git gives a hook. isWritten is false if that catalog is the one at hand, or
// the index has none. lacking names the files that the commit lacks among those that the catalog
// has read so far, so call Staged after linting.
func (c *Catalog) Staged(index, into string) (isWritten bool, lacking []Finding, err error) {
	isWritten, err = git.Checkout{Dir: c.path}.ExtractStaged(index, into)
	if !isWritten || err != nil {
		return false, nil, err
	}

	note := func(name, _ any) bool {
		file := name.(string)
		_, here := c.dir.Root.Stat(file)
		_, there := os.Lstat(filepath.Join(into, file))
		if here == nil && there != nil {
			lacking = append(lacking, Finding{
				Pos:      drift.Position{File: file},
				Rule:     RuleUntracked,
				Severity: SeverityWarn,
				Message:  "the catalog uses this file, but git does not track it, so the commit lacks it",
				Hint:     "add it with git add",
			})
		}
		return true
	}
	note(pin.SourcesFile, nil)
	c.dir.Blobs.Range(note)
	c.sealed.read.Range(note)
	return true, lacking, nil
}
