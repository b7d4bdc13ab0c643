package compose

import (
	"context"

	"gyrum.ai/internal/drift"
)

// ReadEnvFiles returns the environment files that Compose itself reads for a project, once the
// catalog is applied: those whose quotes it interprets, and those that it takes literally. The
// project's own item reports an error.
func ReadEnvFiles(ctx context.Context, h Host, res *drift.Resource) (parsed, raw []string) {
	declared, err := declarationOf(res)
	if err != nil {
		return nil, nil
	}

	definition, _ := Load(declared.Path, declared.Options, plannedFiles(ctx, h))
	return definition.parsed, definition.raw
}

// addFormats notes how Compose reads the files in a service's env_file.
func (l *loader) addFormats(dir string, envFile any) {
	entries, isList := envFile.([]any)
	if !isList {
		entries = []any{envFile}
	}

	for _, entry := range entries {
		if member(entry, "format") == "raw" {
			l.raw = append(l.raw, l.paths(dir, entry, "path")...)
		} else {
			l.parsed = append(l.parsed, l.paths(dir, entry, "path")...)
		}
	}
}
