package host

import (
	"context"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/aptsource"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/outcome"
)

// aptHost implements overrides.AptHost.
type aptHost struct{ liveReader }

func (r aptHost) Undeclared(dir string) ([]string, error) {
	names, _, err := r.undeclared(dir)
	return names, err
}

func (r aptHost) AptVersion(ctx context.Context) (string, error) {
	apt, err := r.cfg.Packages.Package(ctx, "apt")
	return apt.Version, err
}

// sourceLists is an optional interface of Packages.
type sourceLists interface {
	// Unlisted returns the components of a source file that have no package list, if apt may have
	// tried to fetch them. hasFailed is set if it certainly has.
	Unlisted(ctx context.Context, file string) (components []string, hasFailed bool)
}

// unlistedSource names what apt lacks of the repository that a resource declares at a path, or
// returns "".
func (r aptHost) unlistedSource(ctx context.Context, p string) (names string, hasFailed bool) {
	lists, real := r.cfg.Packages.(sourceLists)
	res := r.byPath[p]
	if !real || res == nil || !res.Traits().Checks(drift.ConflictRepository) || res.Text("state") == absent {
		return "", false
	}

	components, hasFailed := lists.Unlisted(ctx, p)
	return strings.Join(components, ", "), hasFailed
}

// unfetchedSource returns a warning if a declared source lacks a list that apt may never have tried
// to fetch, or "".
func (r aptHost) unfetchedSource(res *drift.Resource) string {
	names, hasFailed := r.unlistedSource(context.Background(), pathOf(res))
	if names == "" || hasFailed {
		return ""
	}
	return "apt has no package list for " + names + " yet; run apt-get update"
}

// sourceTrier is optional for a PackageWriter. See dpkg.Manager.TrySource.
type sourceTrier interface {
	TrySource(ctx context.Context, source []byte) (isAccepted bool, rejection string, err error)
}

// testSource returns an error if a resource would replace a source file by one whose signature apt
// rejects. apt would keep its old lists, so that nobody notices the end of the updates. A source
// that is rejected already may change apart from its key, since the plan may bring the remedy.
func (w *Writer) testSource(ctx context.Context, res *drift.Resource, content []byte) error {
	trier, real := w.cfg.Packages.(sourceTrier)
	if !real || !res.Traits().Checks(drift.ConflictRepository) || w.r.cfg.Undoing {
		return nil
	}

	old, err := w.r.readSettings(pathOf(res))
	if err != nil || len(old) == 0 {
		return err
	}
	_, rejection, err := trier.TrySource(ctx, content)
	if err != nil || rejection == "" {
		return err
	}

	if keysOf(old) == keysOf(content) {
		wasAccepted, _, err := trier.TrySource(ctx, old)
		if err != nil || !wasAccepted {
			return err
		}
	}
	why := "apt cannot verify the repository with the declared key; correct key, uris or suites: " + rejection
	return fault.New(fault.Invalid, "%s", outcome.Refused(why))
}

// keysOf returns the values of Signed-By in a .sources file.
func keysOf(source []byte) (keys string) {
	for fields := range aptsource.Stanzas(string(source)) {
		keys += fields["signed-by"]
	}
	return keys
}
