package overrides

import (
	"bytes"
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/advice"
)

// Containers knows which environment files the declared containers read. It looks when it is first
// asked.
type Containers struct {
	mu     sync.Mutex
	byFile map[string][]reader
}

// reader is a resource that makes a program read an environment file.
type reader struct {
	id     string
	syntax syntax
}

// Forget makes the next question look again.
func (c *Containers) Forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byFile = nil
}

// ContainerHost is what Containers needs of engine/host.
type ContainerHost interface {
	compose.Host
	Undoing() bool
}

// Refusal returns why the file of an env resource must not be written, or "". present is its
// content, or nil. A container may depend on a value that it has always misread, as a database does
// on its first password, so only a new one counts.
func (c *Containers) Refusal(ctx context.Context, h ContainerHost, res *drift.Resource, present []byte) string {
	if h.Undoing() {
		return ""
	}

	file := path.Clean(declares.Path(res))
	content, _ := h.PlannedContent(ctx, file) // without one, nothing is written
	return c.misread(ctx, h, file, content, present)
}

// Warning returns why a container misreads the present file of an env resource, or "".
func (c *Containers) Warning(h ContainerHost, res *drift.Resource) string {
	file := path.Clean(declares.Path(res))
	present, _ := h.Tree().Read(file, envfile.MaxSize) // the resource reports an error

	why := c.misread(context.Background(), h, file, present, nil)
	if why == "" {
		return ""
	}
	return why + " (if a database has stored the misread value, copy the present line as it is)"
}

// misread returns why a declared container would not get the values that systemd reads from the
// content of an environment file, or "". It leaves out what the earlier content, which may be nil,
// has had too. It quotes no value.
func (c *Containers) misread(ctx context.Context, h compose.Host, file string, content, earlier []byte) string {
	if !bytes.ContainsAny(content, `"'`) {
		return ""
	}

	for _, r := range c.readersOf(ctx, h, file) {
		names := r.syntax.misread(content, earlier)
		if len(names) > 0 {
			return r.id + " " + r.syntax.fact(advice.Some(names, 5)) + "; " + r.syntax.remedy(file)
		}
	}
	return ""
}

func (c *Containers) readersOf(ctx context.Context, h compose.Host, file string) []reader {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.byFile == nil {
		c.byFile = map[string][]reader{}
		units := sync.OnceValue(func() *unitfile.Finder { return livestate.DeclaredUnits(h) })
		for _, res := range h.Resources() {
			for _, r := range readingsOf(ctx, h, units, res) {
				key := path.Clean(r.file)
				c.byFile[key] = append(c.byFile[key], reader{res.ID, r.syntax})
			}
		}
	}
	return c.byFile[file]
}

// reading is an environment file that Docker, Podman or Compose reads.
type reading struct {
	file   string
	syntax syntax
}

// readingsOf returns what a resource makes those programs read, once the catalog is applied. A file
// that cannot be read names nothing here, since its own resource reports that.
func readingsOf(ctx context.Context, h compose.Host, units func() *unitfile.Finder, res *drift.Resource) []reading {
	kind, name := res.Owned()
	file := declares.FilePath(res)
	switch {
	case declares.Absent(res):
	case livestate.IsProject(res):
		parsed, raw := compose.ReadEnvFiles(ctx, h, res)
		return append(readings(parsed, composeSyntax(h)), readings(raw, literal)...)
	case kind == drift.Unit:
		return ofService(h, units().Find(name))
	case strings.Contains(file, "/containers/systemd/"):
		return ofFile(h, file)
	case path.Ext(unitfile.UnitOf(file)) != ".service":
	case unitfile.Holds(file):
		return ofService(h, units().Find(unitfile.UnitOf(file)))
	default: // a user's unit, or one that is linked
		return ofFile(h, file)
	}
	return nil
}

func readings(files []string, s syntax) (all []reading) {
	for _, file := range files {
		all = append(all, reading{file, s})
	}
	return all
}

func composeSyntax(h compose.Host) syntax {
	if compose.IsLegacy(h) {
		return oldDotenv
	}
	return dotenv
}

func ofService(h compose.Host, unit unitfile.Unit) []reading {
	settings, _ := unit.Settings()
	if unitfile.Generated(unit.File) { // the plan may change its quadlet
		source := settings.Last("Unit", "SourcePath")
		text, _ := livestate.DeclaredText(h, source)
		settings = unitfile.Parse(source, text)
	}
	return ofSettings(h, settings.Expand(unit.Name))
}

func ofFile(h compose.Host, file string) []reading {
	text, _ := livestate.DeclaredText(h, file)
	unit, _ := unitfile.DefinitionAt(file)
	return ofSettings(h, unitfile.Parse(file, text).Expand(cmp.Or(unit.Name, path.Base(file))))
}

// ofSettings is for the settings of a service or a quadlet.
func ofSettings(h compose.Host, settings unitfile.Settings) (all []reading) {
	for _, s := range settings.InEffect() {
		words := unitfile.Words(s.Value)
		switch {
		case s.Section == "Container" && s.Key == "EnvironmentFile":
			for _, file := range words {
				if !path.IsAbs(file) {
					file = path.Join(path.Dir(s.File), file)
				}
				all = append(all, reading{file, literal})
			}
		case s.Section == "Container" && s.Key == "PodmanArgs":
			all = append(all, readings(envFileOptions(words), literal)...)
		case s.Section == "Service" && s.KeyBegins("ExecStart", "ExecReload"):
			all = append(all, ofCommand(h, words)...)
		}
	}
	return all
}

// ofCommand is for the words of a command line, which may have a shell's script among them.
func ofCommand(h compose.Host, words []string) (all []reading) {
	for i, word := range words {
		rest := words[i+1:]
		program := path.Base(strings.TrimLeft(word, "@-:+!"))
		isEngine := program == "docker" || program == "podman"
		action := slices.IndexFunc(rest, func(w string) bool { return w == "run" || w == "create" || w == "compose" })

		switch {
		case program == "docker-compose":
			all = append(all, readings(envFileOptions(rest), composeSyntax(h))...)
		case program == "docker" && action >= 0 && rest[action] == "compose":
			all = append(all, readings(envFileOptions(rest[action+1:]), dotenv)...)
		case isEngine && action >= 0 && rest[action] != "compose":
			all = append(all, readings(envFileOptions(rest[action+1:]), literal)...)
		case (program == "sh" || program == "bash") && len(rest) > 1:
			all = append(all, ofCommand(h, unitfile.Words(rest[len(rest)-1]))...)
		}
	}
	return all
}

// envFileOptions returns the values of --env-file among the options that begin some words. Those
// after the image belong to the container's own program.
func envFileOptions(words []string) (files []string) {
	option := "" // the previous word, if it may take a value
	for _, word := range words {
		isOption := strings.HasPrefix(word, "-")
		file, isJoined := strings.CutPrefix(word, "--env-file=")
		switch {
		case isJoined, option == "--env-file":
			files = append(files, file)
		case !isOption && option == "" && !strings.HasPrefix(word, "$"):
			return files
		}

		option = ""
		if isOption && !strings.Contains(word, "=") && !slices.Contains([]string{"--rm", "-d", "--detach"}, word) {
			option = word
		}
	}
	return files
}
