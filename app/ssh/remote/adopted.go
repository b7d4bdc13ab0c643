package remote

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/discover/role"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/engine/plugin"
)

// Revision has the merged roles that a host may change. It has got them with its own values filled
// in, so what it returns for them is not stored. That stays in a catalog in the empty directory
// Dir.
type Revision struct {
	Roles []string
	Dir   string
}

// StoreAdopted writes the roles that a host returned for an adopt request into the catalog in dir, and adds them to the host's
// record. It writes nothing if they are invalid, or would affect other hosts or give this one their secrets.
// receiver is nil unless the request asked for secrets. added has the roles that are new.
func StoreAdopted(dir string, r Request, reply *Reply, store *plugin.Store, receiver *Receiver, revision Revision,
) (added []string, err error) {
	written := reply.Written
	ofRole := regexp.MustCompile(`^host-roles/([a-z0-9][a-z0-9_-]*)(\.yaml|/files/\PC+)$`)
	ofSecret := regexp.MustCompile(`/[\w.-]+\.age$`)
	var roles []string
	sealed := map[string][]byte{}
	for _, name := range slices.Sorted(maps.Keys(written)) {
		if receiver != nil && fs.ValidPath(name) && r.isNewSecret(name) && ofSecret.MatchString(name) {
			sealed[name] = written[name]
			continue
		}
		m := ofRole.FindStringSubmatch(name)
		if m == nil || !fs.ValidPath(name) || strings.Contains(strings.ToLower(name)+"/", "/.git/") || slices.Contains(r.TakenRoles, m[1]) {
			return nil, fmt.Errorf("nothing was written: the host returned %.200q, which does not belong to a role of its own", name)
		}
		if m[2] == ".yaml" {
			roles = append(roles, m[1])
		}
	}
	slices.SortStableFunc(roles, func(a, b string) int {
		return slices.Index(reply.RoleOrder, a) - slices.Index(reply.RoleOrder, b)
	})

	if revision.Dir == "" {
		if revision.Dir, err = os.MkdirTemp("", "gyrum-adopt-"); err != nil {
			return nil, err
		}
		defer os.RemoveAll(revision.Dir)
	}

	err = tryAdopted(revision.Dir, r, written, roles, store)
	if err == nil {
		err = receiver.Store(dir, r.Host, sealed)
	}
	if err != nil {
		return nil, fmt.Errorf("nothing was written: %w", err)
	}

	maps.DeleteFunc(written, func(name string, _ []byte) bool {
		m := ofRole.FindStringSubmatch(name)
		return m == nil || slices.Contains(revision.Roles, m[1])
	})
	err = addRoles(dir, r.Host, roles, written)
	return slices.DeleteFunc(roles, func(role string) bool { return r.Files["host-roles/"+role+".yaml"] != nil }), err
}

// tryAdopted validates the roles in a new catalog in dir, which has only what the host was sent.
func tryAdopted(dir string, r Request, written map[string][]byte, roles []string, store *plugin.Store) (err error) {
	files := maps.Clone(r.Files)
	for name, source := range r.Sources {
		if files[name], err = source.Open(); err != nil {
			return err
		}
	}
	maps.Copy(files, written)
	if err := addRoles(dir, r.Host, roles, files); err != nil {
		return err
	}
	c, err := engine.OpenCatalog(dir, store)
	if err != nil {
		return err
	}
	defer c.Close()
	c.LeavePatternsToHosts()
	declared, found := c.Host(r.Host)
	if declared == nil {
		return fmt.Errorf("the host returned an invalid role: %s", found[0])
	}
	for _, name := range EncryptedFiles(declared.Resources) {
		_, had := r.Files[name]
		if _, added := written[name]; !had && !added {
			return fmt.Errorf("the host returned a role that uses the secret %.200q", name)
		}
	}
	return nil
}

func addRoles(dir, host string, roles []string, files map[string][]byte) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for name, content := range files {
		err := root.MkdirAll(path.Dir(name), 0o755)
		if !strings.HasSuffix(name, "/") {
			err = errors.Join(err, lint.Replace(root, name, content, 0o644))
		}
		if err != nil {
			return err
		}
	}
	return role.AddRoles(root, host, roles)
}

// AdoptInCopy calls adopt with a copy of the request's catalog. It sets the reply's Written to the
// roles' files and the secrets that differ afterwards, and its RoleOrder.
func AdoptInCopy(r *Request, reply *Reply, adopt func(catalog string)) error {
	work, err := os.MkdirTemp(r.StateDir, "work-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	if err := errors.Join(os.CopyFS(work, os.DirFS(r.Catalog)), os.MkdirAll(work+"/host-roles", 0o700)); err != nil {
		return err
	}
	adopt(work)

	reply.RoleOrder = roleOrder(work, r.Host)
	reply.Written = map[string][]byte{}
	return fs.WalkDir(os.DirFS(work), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || !strings.HasPrefix(name, "host-roles/") && path.Dir(name) != r.secretsDir() {
			return err
		}
		now, err := os.ReadFile(filepath.Join(work, name))
		if before, missing := os.ReadFile(filepath.Join(r.Catalog, name)); missing != nil || !bytes.Equal(before, now) {
			reply.Written[name] = now
		}
		return err
	})
}

// roleOrder returns the roles of a host in the order of an apply, or nil if the catalog is invalid.
func roleOrder(dir, host string) (names []string) {
	c, err := catalog.Open(dir)
	if err != nil {
		return nil
	}
	defer c.Close()

	roles, _ := c.Effective(host) // the controller reports what is wrong with them
	for _, role := range roles {
		names = append(names, role.Name)
	}
	return names
}

// RenameTaken appends the host's name to adopted roles whose names other hosts use. named is set if the user named single resources.
func (q *Request) RenameTaken(roles []*discover.Role, named bool) {
	for _, r := range roles {
		old := r.Name
		for n := 1; slices.Contains(q.TakenRoles, r.Name); n++ {
			if r.Name = discover.RoleName(fmt.Sprintf("%.28s-%.28s", old, q.Host)); n > 1 {
				r.Name += fmt.Sprint("-", n)
			}
		}
		if r.Name != old && named {
			r.Notes = append(r.Notes, "the role "+old+" is unchanged, because other hosts use it or adopt cannot edit it; --role "+old+" extends a shared YAML role for all its hosts")
		}
		for _, other := range roles {
			if i := slices.Index(other.Requires, old); i >= 0 {
				other.Requires[i] = r.Name
			}
		}
	}
}

// IsTaken reports whether the controller's catalog has a role of this name.
func (q *Request) IsTaken(role string) bool { return slices.Contains(q.TakenRoles, role) }

// WantsSecrets reports whether the controller has asked for the secrets of new roles.
func (q *Request) WantsSecrets() bool { return q.SecretsTo != "" }
