package checkout

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/system/fsys"
)

// fetchedRefs is where an update records the tags and commits that came from the remote.
const fetchedRefs = "refs/gyrum/"

// visitor is called for an entry of dir, with the entry's path in the walk. It reports whether to descend.
type visitor func(dir fsys.ReadDir, name string, info fsys.Info) (descend bool, err error)

// walk visits everything below a directory in sorted order. It skips entries that vanish meanwhile.
func (r *repository) walk(dir fsys.ReadDir, at string, visit visitor) error {
	names, err := dir.Names("", maxEntries+1)
	if err != nil {
		return err
	}
	if len(names) > maxEntries || strings.Count(at, "/") > maxDepth {
		return fmt.Errorf("%.200q has too many entries or is nested too deeply", at)
	}
	for _, base := range names {
		name, descend := path.Join(at, base), false
		info, err := dir.Lstat(base)
		if err = cmp.Or(r.ctx.Err(), err); err == nil {
			descend, err = visit(dir, name, info)
		}
		if err == nil && descend && info.Kind == fsys.KindDirectory {
			var sub fsys.ReadDir
			if sub, err = dir.OpenDir(base); err == nil {
				err = r.walk(sub, name, visit)
				sub.Close()
			}
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// text returns the content of a file in .git, or "" if it does not exist.
func (r *repository) text(name string) (string, error) {
	data, err := readFile(r.dir, name, maxMetadata)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf(".git/%s: %w", name, err)
	}
	return strings.TrimSpace(string(data)), nil
}

// refs returns the object ids by the names of the refs, including HEAD.
func (r *repository) refs() (map[string]string, error) {
	packed, err := r.text("packed-refs")
	if err != nil {
		return nil, err
	}
	refs := map[string]string{}
	for line := range strings.SplitSeq(packed, "\n") {
		if id, name, _ := strings.Cut(line, " "); IsID(id) {
			refs[name] = id
		}
	}
	err = r.walk(r.dir, ".", func(_ fsys.ReadDir, name string, info fsys.Info) (_ bool, err error) {
		isRef := name == "HEAD" || strings.HasPrefix(name+"/", "refs/")
		if isRef && info.Kind == fsys.KindFile && info.Size < maxPath {
			refs[name], err = r.text(name)
		}
		return isRef, err
	})
	if branch, symbolic := strings.CutPrefix(refs["HEAD"], "ref: "); symbolic {
		refs["HEAD"] = refs[branch]
	}
	maps.DeleteFunc(refs, func(_, id string) bool { return !IsID(id) })
	return refs, err
}

// unpublished returns the ids that cannot be reached from what was fetched, or from the further starts.
func (r *repository) unpublished(refs map[string]string, ids []string, starts ...string) map[string]bool {
	left, seen := map[string]bool{}, map[string]bool{}
	for _, id := range ids {
		left[id] = true
	}
	shallow, _ := r.text("shallow") // what cannot be read proves nothing to be published
	queue := append(strings.Fields(shallow), starts...)
	for name, id := range refs {
		if strings.HasPrefix(name, "refs/remotes/") || strings.HasPrefix(name, fetchedRefs) {
			queue = append(queue, id)
		}
	}
	for ; len(queue) > 0 && len(left) > 0 && len(seen)+len(queue) < maxEntries; queue = queue[1:] {
		if id := queue[0]; !seen[id] {
			seen[id] = true
			delete(left, id)
			o, _ := r.object(id, maxMetadata)
			queue = append(append(queue, o.headers("parent")...), o.headers("object")...)
		}
	}
	return left
}

// localHistory names the refs and other parts of .git that may exist nowhere else.
func (r *repository) localHistory(refs map[string]string) (names []string, err error) {
	log, err := r.text("logs/HEAD")
	if err != nil {
		return nil, err
	}
	tips := maps.Clone(refs)
	for line := range strings.Lines(log) {
		if fields := strings.Fields(line); len(fields) > 1 && IsID(fields[1]) && strings.Trim(fields[1], "0") != "" {
			tips["commit "+fields[1][:12]] = fields[1]
		}
	}
	local := r.unpublished(refs, slices.Collect(maps.Values(tips)))
	for _, name := range slices.Sorted(maps.Keys(tips)) {
		if local[tips[name]] {
			names = append(names, name)
		}
	}
	for _, name := range []string{"modules", "reftable", "worktrees"} {
		if r.has(name) {
			names = append(names, ".git/"+name)
		}
	}
	return names, nil
}
