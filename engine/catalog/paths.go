package catalog

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/reserved"
)

// SetPaths names the fields whose values the type's plugin uses as paths on the host, and those of them where it can
// change something. The same rules hold for them as for the paths of gyrum's own types, whatever the definition says.
func (t *OwnType) SetPaths(used, changed []string) { t.paths, t.changed = used, changed }

// anyPath is the definition of an absolute path below /.
var anyPath = sync.OnceValue(func() *alt { return definitions.anyField("path").Alts[0] })

// takesPaths reports whether a field accepts nothing but absolute paths.
func (f *fieldValue) takesPaths() bool {
	return !slices.ContainsFunc(f.Alts, func(a *alt) bool {
		return a.Kind != kindString || len(a.Enum) > 0 || a.ID != "" || !a.accepts("/a/b") || a.accepts("a") || a.accepts("/a/../b")
	})
}

// pathFields returns the names of the fields that are paths.
func (a *alt) pathFields() []string {
	a.pathsOnce.Do(func() {
		for i := range a.Fields {
			if f := &a.Fields[i]; f.Name == "path" || f.takesPaths() {
				a.paths = append(a.paths, f.Name)
			}
		}
	})
	return a.paths
}

// places checks every path that a resource names, in whatever field. None may lead into gyrum's own folders. What the
// plugin of a catalog's own type can change there belongs to the resource.
func (d *decoder) places(res *declared, at string) {
	names := res.typ.Def.pathFields()
	if len(res.typ.paths) > 0 {
		names = slices.Compact(slices.Sorted(slices.Values(slices.Concat(names, res.typ.paths))))
	}
	for _, name := range names {
		v := res.node.get(name)
		if v == nil || !right(d.wrong, name) {
			continue
		}
		for _, n := range append(slices.Clone(v.items), v) {
			if n.kind != kindString {
				continue
			}
			if slices.Contains(res.typ.paths, name) && !anyPath().accepts(n.text) {
				d.at(n, RuleValue, at+"."+name, d.quoted(n)+" is not allowed", "write an absolute path below /, without .. elements or NUL")
				continue
			}
			p := path.Clean(n.text)
			d.reserved(n, p, at+"."+name)
			if name == "path" && replacesKernels(res, p) {
				d.at(n, RuleValue, at+".path", "the kernel makes the files below /proc and /sys, and none of them can be replaced",
					"write kernel settings into a file in /etc/sysctl.d, and what belongs into /sys into one in /etc/tmpfiles.d")
			}
			if p == reserved.Config && name == "path" && !isRoots(res.node) {
				d.at(n, "R7", at+".path", "whoever can write to "+p+" can run programs as root", "leave it to root, with mode 0755 or less")
			}
			if key := "path " + p; slices.Contains(res.typ.changed, name) && !slices.Contains(res.owns, key) {
				res.owns = append(res.owns, key)
			}
		}
	}
	if v := res.node.get("target"); v != nil && v.kind == kindString && res.path != "" {
		p := path.Clean(v.text)
		if !path.IsAbs(p) {
			p = path.Join(path.Dir(res.path), p)
		}
		if res.present && strings.HasPrefix(p+"/", res.path+"/") {
			d.at(v, RuleValue, at+".target", "the link leads to itself", "write the path of what it is to lead to")
		}
		d.reserved(v, p, at+".target")
	}
}

// replacesKernels reports whether a resource would replace a file of the kernel. The mode and the owner of one can be changed.
func replacesKernels(res *declared, p string) bool {
	kernels := strings.HasPrefix(p, "/proc/") || strings.HasPrefix(p, "/sys/")
	return kernels && res.typ.OwnsA(drift.File) && (!res.typ.declaresContent() || res.node.get("content") != nil || res.node.get("source") != nil)
}

// isRoots reports whether a resource leaves its path there, and gives it to root alone.
func isRoots(n *node) bool {
	mode, err := strconv.ParseUint(cmp.Or(n.str("mode"), "755"), 8, 32)
	owner := n.str("owner")
	return err == nil && mode&0o022 == 0 && (owner == "" || owner == "root" || owner == "0") && n.str("state") != "absent"
}

// reserved reports a path that lies in one of gyrum's own folders.
func (d *decoder) reserved(n *node, p, at string) {
	folder, keeps := reserved.By(p, d.catalog.reserved), "its state and its cache"
	if folder == reserved.Config {
		keeps = "its secrets"
	}
	if folder != "" {
		d.at(n, "R7", at, p+" lies in gyrum's own folder "+folder, "choose a path outside; gyrum keeps "+keeps+" there")
	}
}
