package manifest

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
	"gyrum.ai/internal/system/files"
)

// places checks every path that a resource names, in whatever field. None may lead into gyrum's own folders. What the
// plugin of a catalog's own type can change there belongs to the resource.
func (d *decoder) places(res *Declared, at string) {
	names := res.Schema.Def.PathFields()
	if len(res.Schema.Paths) > 0 {
		names = slices.Compact(slices.Sorted(slices.Values(slices.Concat(names, res.Schema.Paths))))
	}
	for _, name := range names {
		v := res.Node.Get(name)
		if v == nil || !document.Right(d.Wrong, name) {
			continue
		}
		for _, n := range append(slices.Clone(v.Items), v) {
			if n.Kind != schema.String {
				continue
			}
			if slices.Contains(res.Schema.Paths, name) && !schema.AnyPath().Accepts(n.Text) {
				d.At(n, document.RuleValue, at+"."+name, d.Quoted(n)+" is not allowed", "write an absolute path below /, without .. elements or NUL")
				continue
			}
			p := path.Clean(n.Text)
			d.reserved(n, p, at+"."+name)
			if name == "path" && replacesKernels(res, p) {
				d.At(n, document.RuleValue, at+".path", "the kernel makes the files below /proc and /sys, and none of them can be replaced",
					"use the type sysctl for kernel parameters, and a file in /etc/tmpfiles.d for /sys")
			}
			if p == files.ConfigDir && name == "path" && !isRoots(res.Node) {
				d.At(n, "R7", at+".path", "whoever can write to "+p+" can run programs as root", "leave it to root, with mode 0755 or less")
			}
			part := res.Traits().Shared && strings.HasPrefix(res.ID, res.Type+":"+p+"#")
			if key := "path " + p; !part && slices.Contains(res.Schema.Changed, name) && !slices.Contains(res.Owns, key) {
				res.Owns = append(res.Owns, key)
			}
		}
	}
	if v := res.interpreted("target"); v != nil && v.Kind == schema.String && res.Path != "" {
		p := path.Clean(v.Text)
		if !path.IsAbs(p) {
			p = path.Join(path.Dir(res.Path), p)
		}
		if res.present && strings.HasPrefix(p+"/", res.Path+"/") {
			d.At(v, document.RuleValue, at+".target", "the link points to itself", "write the path of the target")
		}
		d.reserved(v, p, at+".target")
	}
}

// CheckPlaces reports the paths of a well-formed resource that no catalog may name.
func CheckPlaces(c *validate.Checker, n *document.Node, of *schema.Type) {
	d := decoder{Checker: c, catalog: &Loader{Reserved: files.ReservedFolders()}}
	res := Declared{Node: n, Schema: of}
	res.Type = n.Str("type")
	d.Base = "resources[0]"
	if _, ok := d.identify(&res, of.Def, d.Base); ok {
		d.places(&res, d.Base)
	}
}

// replacesKernels reports whether a resource would replace a file of the kernel. The mode and the owner of one can be changed.
func replacesKernels(res *Declared, p string) bool {
	kernels := strings.HasPrefix(p, "/proc/") || strings.HasPrefix(p, "/sys/")
	return kernels && res.Schema.OwnsA(drift.File) && (!res.Schema.DeclaresContent() || res.Node.Get("content") != nil || res.Node.Get("source") != nil)
}

// isRoots reports whether a resource leaves its path there, and gives it to root alone.
func isRoots(n *document.Node) bool {
	mode, err := strconv.ParseUint(cmp.Or(n.Str("mode"), "755"), 8, 32)
	owner := n.Str("owner")
	return err == nil && mode&0o022 == 0 && (owner == "" || owner == "root" || owner == "0") && n.Str("state") != "absent"
}

// reserved reports a path that lies in one of gyrum's own folders.
func (d *decoder) reserved(n *document.Node, p, at string) {
	folder, keeps := files.ReservedBy(p, d.catalog.Reserved), "its state and its cache"
	if folder == files.ConfigDir {
		keeps = "its secrets"
	}
	if folder != "" {
		d.At(n, "R7", at, p+" is in gyrum's own directory "+folder, "choose a path outside; gyrum keeps "+keeps+" there")
	}
}
