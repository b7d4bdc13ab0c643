package remote

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/lazy"
)

// requiresLine matches the field requires as adopt writes it.
var requiresLine = lazy.Regexp(`(?m)^requires: \[(.*)\]$`)

// share removes the new roles that equal a shareable one from the files that a host has returned,
// and lets the others require that one. Each of the roles must come after those that it requires.
// The result maps the removed roles to the existing ones.
func (q *Request) share(existing fs.FS, written map[string][]byte, roles []string) map[string]string {
	shared := map[string]string{}
	candidates := slices.Sorted(maps.Keys(q.Shareable))
	for _, role := range roles {
		manifest := "host-roles/" + role + ".yaml"
		if q.Files[manifest] != nil {
			continue // the host has extended it
		}
		written[manifest] = renameRequires(written[manifest], shared)

		own := essence(written, role)
		at := slices.IndexFunc(candidates, func(other string) bool {
			isComparable := own != nil && stem(other) == stem(role)
			return isComparable && maps.Equal(own, essence(readRole(existing, other), other))
		})
		if at < 0 {
			continue
		}

		shared[role] = candidates[at]
		candidates = slices.Delete(candidates, at, at+1)
		delete(written, manifest)
		maps.DeleteFunc(written, func(name string, _ []byte) bool { return strings.HasPrefix(name, filesOf(role)+"/") })
	}
	return shared
}

// stem returns the part of a name that the roles of one application have in common on all hosts.
func stem(role string) string {
	first, _, _ := strings.Cut(role, "-")
	return first
}

func filesOf(role string) string { return "host-roles/" + role + "/files" }

func renameRequires(manifest []byte, renamed map[string]string) []byte {
	match := requiresLine().FindSubmatchIndex(manifest)
	if match == nil {
		return manifest
	}

	names := strings.Split(string(manifest[match[2]:match[3]]), ", ")
	for i, name := range names {
		if renamed[name] != "" {
			names[i] = renamed[name]
		}
	}
	return slices.Concat(manifest[:match[2]], []byte(strings.Join(names, ", ")), manifest[match[3]:])
}

// readRole returns the files of a YAML role by path, or nil if one cannot be read.
func readRole(from fs.FS, role string) map[string][]byte {
	files := map[string][]byte{}
	for _, top := range []string{"host-roles/" + role + ".yaml", filesOf(role)} {
		err := fs.WalkDir(from, top, func(name string, e fs.DirEntry, err error) error {
			if e == nil || e.IsDir() && err == nil { // a role needs no directory
				return nil
			}
			files[name], err = fs.ReadFile(from, name)
			return err
		})
		if err != nil {
			return nil
		}
	}
	return files
}

// essence returns what decides how a role renders: its files by name, and under "" the fields of
// its manifest. It returns nil for a role with secrets, values or selections, which could give a
// host more than it has sent.
func essence(files map[string][]byte, role string) map[string]string {
	var fields map[string]any
	document, _ := catalog.Document("", files["host-roles/"+role+".yaml"])
	decoder := json.NewDecoder(bytes.NewReader(document))
	decoder.UseNumber()
	if decoder.Decode(&fields) != nil {
		return nil
	}

	for _, name := range []string{"role", "version", "description"} {
		delete(fields, name)
	}
	canonical, _ := json.Marshal(fields) // it was JSON before
	values, _ := fields["values"].(map[string]any)
	if len(values) > 0 || fields["selections"] != nil || bytes.Contains(canonical, []byte("secret_ref")) {
		return nil
	}

	parts := map[string]string{"": string(canonical)}
	for path, content := range files {
		name, isOfRole := strings.CutPrefix(path, filesOf(role)+"/")
		if isOfRole {
			parts[name] = string(content)
		}
	}
	return parts
}
