package dpkg

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"gyrum.ai/internal/format/aptsource"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/tool"
)

// adminVariable is dpkg's own variable for the folder of its database. gyrum passes it on.
const adminVariable = "DPKG_ADMINDIR"

// AdminDir returns the folder of dpkg's database.
func AdminDir() string { return pkgdb.Dpkg{}.Path("") }

// fields are the fields of one record. Their values contain no tab and no newline: dpkg-query prints relations on one
// line.
var fields = []string{
	"${Package}", "${Architecture}", "${db:Status-Want}", "${db:Status-Eflag}", "${db:Status-Status}",
	"${Version}", "${Essential}", "${Protected}", "${Provides}", "${Pre-Depends}",
}

// query reads the whole database. A missing or damaged one is an error, so that no package counts as absent because the
// database could not be read.
func query(ctx context.Context) (*database, error) {
	if err := verifyAdmin(); err != nil { // dpkg-query treats a missing database as an empty one
		return nil, err
	}
	entries, ok := readStatus()
	if !ok {
		out, err := show(ctx, fields)
		if err != nil {
			return nil, err
		}
		if entries, err = parse(out); err != nil {
			return nil, err
		}
	}
	// dpkg leaves a list of the files of each package that it ever installed.
	if len(entries) == 0 && anyFile(AdminDir(), "info", "*.list") {
		return nil, fault.New(fault.Unavailable,
			"the package database %s/status is empty although packages were installed here; %s/status-old may be its last good state",
			AdminDir(), AdminDir())
	}
	return newDatabase(entries), nil
}

// show returns fields of all packages, one package a line.
func show(ctx context.Context, fields []string) (string, error) {
	argv := []string{"dpkg-query", "-W", "-f=" + strings.Join(fields, `\t`) + `\n`}
	answer, err := tool.Query{Argv: argv, Env: tool.Env(adminVariable)}.Run(ctx)
	if tool.FailureOf(err) == tool.Exited {
		return "", fault.New(fault.Unavailable, "the package database %s cannot be read: %s", AdminDir(), lastLines(answer.Message))
	}
	if err != nil {
		return "", fault.New(fault.Unavailable, "the package database cannot be read: %w", err)
	}
	return answer.Output, nil
}

// queryNeeds returns the names that each package depends on or recommends. A name can also lead to the packages that
// provide it.
func queryNeeds(ctx context.Context) (map[string][]string, error) {
	out, err := show(ctx, []string{"${Package}", "${Pre-Depends}", "${Depends}", "${Recommends}", "${Provides}"})
	if err != nil {
		return nil, err
	}
	needs := map[string][]string{}
	for line := range strings.Lines(out) {
		f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		if len(f) != 5 {
			return nil, fault.New(fault.Unavailable, "dpkg-query printed a line that is not a package record: %.100q", line)
		}
		needs[f[0]] = append(needs[f[0]], aptsource.PackageNames(f[1:4]...)...)
		for _, name := range aptsource.PackageNames(f[4]) {
			needs[name] = append(needs[name], f[0])
		}
	}
	return needs, nil
}

func verifyAdmin() error {
	f, err := os.Open(filepath.Join(AdminDir(), "status"))
	if err == nil {
		return f.Close()
	}
	code := fault.Unavailable
	if errors.Is(err, fs.ErrPermission) {
		code = fault.PermissionDenied
	}
	return fault.New(code, "the package database cannot be read: %w", err)
}

// anyFile reports whether a file matches the pattern, which is given by its elements.
func anyFile(elements ...string) bool {
	found, err := filepath.Glob(filepath.Join(elements...))
	return err == nil && len(found) > 0
}

// parse parses the records that dpkg-query prints.
func parse(out string) ([]*entry, error) {
	var entries []*entry
	for line := range strings.Lines(out) {
		f := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		if len(f) != len(fields) || f[0] == "" || !strings.HasSuffix(line, "\n") {
			return nil, fault.New(fault.Unavailable, "dpkg-query printed a line that is not a package record: %.100q", line)
		}
		if _, known := states[f[4]]; !known {
			return nil, fault.New(fault.Unavailable, "dpkg-query reports an unknown status of %s: %.100q", f[0], f[4])
		}
		e := &entry{
			name: f[0], arch: f[1], want: f[2], flag: f[3], status: f[4], version: f[5],
			essential: f[6] == "yes" || f[7] == "yes", provides: aptsource.PackageNames(f[8]), snapStub: needsSnapd(f[9]),
		}
		entries = append(entries, e)
	}
	return entries, nil
}

// lastLines returns the last few lines of a tool's message as one line.
func lastLines(s string) string {
	lines := strings.FieldsFunc(strings.TrimSpace(s), func(r rune) bool { return r == '\n' || r == '\r' })
	if len(lines) > 12 {
		lines = append([]string{"…"}, lines[len(lines)-12:]...)
	}
	for i := range lines {
		lines[i] = strings.TrimSpace(lines[i])
	}
	return strings.Join(lines, " / ")
}
