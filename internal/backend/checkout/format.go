package checkout

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// config has the values of a configuration file by key, such as remote.origin.url. Section and variable names are in lower case.
type config map[string][]string

// parseConfig reads a configuration file as git writes one. It follows no includes.
func parseConfig(text string) config {
	c, section := config{}, ""
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "[") {
			section, line, _ = strings.Cut(line[1:], "]")
			kind, name, named := strings.Cut(section, " ")
			if section = strings.ToLower(kind); named {
				section += "." + strings.Trim(name, ` "`)
			}
		}
		key, value, assigned := strings.Cut(configValue(line), "=")
		if !assigned {
			value = "true"
		}
		if key = strings.ToLower(strings.TrimSpace(key)); key != "" {
			c[section+"."+key] = append(c[section+"."+key], strings.TrimSpace(value))
		}
	}
	return c
}

// configValue returns a line without its quotes, escapes and comment.
func configValue(line string) string {
	var value strings.Builder
	for i, quoted := 0, false; i < len(line); i++ {
		switch c := line[i]; {
		case c == '\\' && i+1 < len(line):
			i++
			value.WriteByte(line[i])
		case c == '"':
			quoted = !quoted
		case !quoted && (c == '#' || c == ';'):
			return value.String()
		default:
			value.WriteByte(c)
		}
	}
	return value.String()
}

func (c config) originURL() string { return cmp.Or(c["remote.origin.url"]...) }

func (c config) last(key string) string {
	if values := c[key]; len(values) > 0 {
		return values[len(values)-1]
	}
	return ""
}

func (c config) enables(key string) bool {
	return !slices.Contains([]string{"", "false", "no", "off", "0"}, strings.ToLower(c.last(key)))
}

// harmlessExtensions change nothing that this package reads or writes.
var harmlessExtensions = []string{"noop", "noop-v1", "preciousobjects", "relativeworktrees", "worktreeconfig"}

// config returns the repository's own configuration.
func (r *repository) config() (config, error) {
	text, err := r.text("config")
	c := parseConfig(text)
	if err != nil || !c.enables("extensions.worktreeconfig") {
		return c, err
	}
	more, err := r.text("config.worktree")
	return parseConfig(text + "\n" + more), err
}

func (r *repository) has(name string) bool {
	_, err := r.dir.Lstat(name)
	return err == nil
}

// unsupported names a feature of the repository that an update could damage, with the way out. It returns "" if there is none.
func (r *repository) unsupported(c config) string {
	const cloneAgain = "; move the directory away, and an apply clones it again"
	alternates, _ := r.text("objects/info/alternates")
	switch {
	case r.has("reftable"), cmp.Or(c.last("extensions.refstorage"), "files") != "files":
		return "the repository stores its refs in a reftable; run git refs migrate --ref-format=files in it"
	case cmp.Or(c.last("extensions.objectformat"), "sha1") != "sha1":
		return "the repository does not use SHA-1 ids" + cloneAgain
	case alternates != "":
		return "the repository borrows objects through alternates; run git repack -a -d in it, then remove .git/objects/info/alternates"
	case c.enables("core.sparsecheckout"):
		return "it is a sparse checkout; run git sparse-checkout disable in it"
	case r.has("commondir"), c.enables("core.bare"), c.last("core.worktree") != "":
		return "the repository is bare, or belongs to another work tree" + cloneAgain
	case !slices.Contains([]string{"", "0", "1"}, c.last("core.repositoryformatversion")):
		return "the repository has an unknown format version" + cloneAgain
	}
	for _, key := range slices.Sorted(maps.Keys(c)) {
		name, isExtension := strings.CutPrefix(key, "extensions.")
		switch {
		case key == "extensions.partialclone", strings.HasPrefix(key, "remote.") && strings.HasSuffix(key, ".promisor") && c.enables(key):
			return "it is a partial clone" + cloneAgain
		case isExtension && name != "refstorage" && name != "objectformat" && !slices.Contains(harmlessExtensions, name):
			return fmt.Sprintf("the repository uses the extension %.40q", name) + cloneAgain
		}
	}
	return ""
}

// isComplete reports whether git would recognize the directory as a repository.
func (r *repository) isComplete() bool {
	head, _ := r.text("HEAD")
	return (IsID(head) || strings.HasPrefix(head, "ref: refs/")) && r.has("objects") && r.has("refs")
}
