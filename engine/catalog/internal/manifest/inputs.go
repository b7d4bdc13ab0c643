package manifest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/canonical"
)

// inputFields are the fields that list resources, or patterns of them, whose change matters to the resource itself.
var inputFields = []string{"restart_on", "reload_on", "run_on"}

// Meets reports whether a pattern in restart_on, reload_on or run_on stands for a resource. A pattern for files also stands for links, for
// lines, for mounts and for whatever else is at such a path, because a program reads them all as files.
func Meets(pattern *Glob, id string) bool {
	if pattern.MatchString(id) {
		return true
	}

	kind, p, _ := strings.Cut(id, ":")
	p, _, isPart := strings.Cut(p, "#") // one line of a file
	hasFileID := kind != "directory" && (kind != "file" || isPart) && strings.HasPrefix(p, "/")
	return hasFileID && pattern.MatchString("file:"+p)
}

// ExpandInputs replaces the patterns by the ids of the host's resources that they match. So nothing but the catalog knows patterns. The
// id of a directory with a source also stands for the files from there, and that of an undeclared file for its lines and settings.
func ExpandInputs(resources []drift.Resource) {
	parts := sync.OnceValue(func() map[string][]string { return partsByFile(resources) })
	for i := range resources {
		r := &resources[i]
		var declared map[string]json.RawMessage
		has := func(text string) bool { return bytes.Contains(r.Declared, []byte(text)) }
		if !has(`_on":[`) || !has("*") && !has(`"directory:`) && len(parts()) == 0 || json.Unmarshal(r.Declared, &declared) != nil {
			continue
		}
		changed := false
		for _, field := range inputFields {
			var ids []string
			if json.Unmarshal(r.Field(field), &ids) != nil {
				continue
			}
			all := withContents(withParts(ids, parts()), resources)
			if slices.Equal(all, ids) && !slices.ContainsFunc(ids, IsPattern) {
				continue
			}
			found := matching(all, r, resources)
			declared[field], _ = json.Marshal(found)
			r.CoveredMounts = append(r.CoveredMounts, coveredMounts(r, found, resources)...)
			changed = true
		}
		if !changed {
			continue
		}
		if raw, err := canonical.Marshal(declared); err == nil { // it was canonical before, so it is now
			r.Declared, r.View = raw, raw
		}
	}
}

func isMount(id string) bool { return strings.HasPrefix(id, drift.LiveMount+":") }

// coveredMounts returns those inputs of a resource that only a pattern for files stands for, although they are no files: mounts, and
// other state at a path, such as an ACL.
func coveredMounts(r *drift.Resource, inputs []string, resources []drift.Resource) (covered []string) {
	inputs = slices.Sorted(slices.Values(inputs))
	for i := range resources {
		other := &resources[i]
		if _, isInput := slices.BinarySearch(inputs, other.ID); !isInput {
			continue
		}
		isStateAtPath := !declares.OwnsContent(other) && strings.Contains(other.ID, ":/")
		if isStateAtPath && !namesAsMount(r, other.ID) {
			covered = append(covered, other.ID)
		}
	}
	return covered
}

// namesAsMount reports whether a resource lists a mount by its id, or by a pattern for mounts.
func namesAsMount(r *drift.Resource, id string) bool {
	return slices.ContainsFunc(inputFields, func(field string) bool {
		var entries []string
		_ = json.Unmarshal(r.Field(field), &entries) // a missing field has no entries
		return slices.ContainsFunc(entries, func(entry string) bool { return Pattern(entry).MatchString(id) })
	})
}

// withContents adds what is declared by the source of each directory in a list. Other files there do not count: the unit itself may
// write them.
func withContents(ids []string, resources []drift.Resource) []string {
	for _, id := range slices.Clone(ids) {
		dir, isDirectory := strings.CutPrefix(id, "directory:")
		if !isDirectory {
			continue
		}
		if at := indexOf(resources, id); at >= 0 && resources[at].Text("source") != "" {
			for _, r := range resources {
				_, p, _ := strings.Cut(r.ID, ":")
				if rest, below := strings.CutPrefix(p, dir+"/"); below && r.Text("source") == path.Join(resources[at].Text("source"), rest) {
					ids = append(ids, r.ID)
				}
			}
		}
	}
	return ids
}

// indexOf returns the index of the resource with an id, or -1.
func indexOf(resources []drift.Resource, id string) int {
	for i := range resources {
		if resources[i].ID == id {
			return i
		}
	}
	return -1
}

// removesMatches reports whether a resource is a directory in which nothing stays that no resource declares, and could have things that
// the pattern matches. If it removes one of them, that is a change too.
func removesMatches(r *drift.Resource, id string, pattern *Glob) bool {
	_, dir, _ := strings.Cut(r.ID, ":")
	kind, in, _ := strings.Cut(id, ":")
	_, fixed, _ := strings.Cut(pattern.prefix, ":")
	mayMatch := strings.HasPrefix(dir, fixed) || strings.HasPrefix(fixed, dir) // reading a field costs more
	return mayMatch && r.Enables("only_declared") &&
		pattern.MatchString(kind+":"+dir+"/"+strings.ReplaceAll(path.Base(in), "*", ""))
}

// triggers reports whether a change of a resource counts for the pattern with the text id.
func triggers(r *drift.Resource, id string, pattern *Glob) bool {
	return Meets(pattern, r.ID) && !runsAlways(r) || removesMatches(r, id, pattern)
}

// matching returns the ids in a list, with those that its patterns match, each once.
func matching(ids []string, of *drift.Resource, resources []drift.Resource) []string {
	found, isSeen := []string{}, map[string]bool{of.ID: true}
	add := func(id string) {
		if !isSeen[id] {
			found, isSeen[id] = append(found, id), true
		}
	}
	for _, id := range ids {
		if !IsPattern(id) || indexOf(resources, id) >= 0 {
			add(id)
			continue
		}
		pattern := Pattern(id)
		for i := range resources {
			other := &resources[i]
			isLeftToItsEntry := isMount(other.ID) && !pattern.MatchString(other.ID) && namesAsMount(of, other.ID)
			if !isLeftToItsEntry && triggers(other, id, pattern) {
				add(other.ID)
			}
		}
	}
	return found
}

// CheckInputs checks R9: restart_on, reload_on and run_on name resources of the host.
func CheckInputs(host string, roles []*Role, r *document.Report) {
	ids, edited := map[string]*Declared{}, map[string]bool{}
	eachResource(roles, func(_ *Role, d *Declared) {
		if ids[d.ID] = d; d.Schema.Shared {
			edited["file:"+d.Path] = true
		}
	})
	eachResource(roles, func(_ *Role, d *Declared) {
		for _, field := range inputFields {
			if d.interpreted(field) == nil {
				continue
			}
			for j, n := range d.Node.List(field) {
				id, item := cleanID(n.Text), fmt.Sprintf("%s[%d]", field, j)
				typ, name, _ := strings.Cut(id, ":")
				lost := func(ro *Role) bool { return ro.MayBe(func(t *schema.Type) bool { return t.Name == typ }, name) }
				if why, hint := endless(ids, d.ID, id); why != "" && d.right(item) {
					d.report(r, n, "R9", item, schema.Clip(n.Text)+" "+why, hint)
				}
				if ids[id] == nil && !edited[id] && !IsPattern(id) && d.right(item) && !slices.ContainsFunc(roles, lost) {
					d.report(r, n, "R9", item, fmt.Sprintf("%s is not a resource of the host %s", schema.Clip(n.Text), host),
						cmp.Or(schema.DidYouMean(id, slices.Sorted(maps.Keys(ids))), "name a resource of a role that the host carries"))
				}
			}
		}
	})
}
