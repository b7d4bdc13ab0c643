package modeltest

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/docker/dockertest"
)

func TestWhichImagesAPatchFinds(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*shop)
		search host.ImageSearch
		want   string
	}{
		"a moved tag":             {func(*shop) {}, host.ImageSearch{}, "db id-db id-new the volume at /data"},
		"pulled before":           {func(s *shop) { s.tags["db"] = "id-new" }, host.ImageSearch{Projects: []string{"shop"}}, "db id-db id-new the volume at /data"},
		"a planned digest":        {func(*shop) {}, host.ImageSearch{Digests: map[string]string{"db": "db@sha256:id-planned"}}, "db id-db id-planned"},
		"another project":         {func(*shop) {}, host.ImageSearch{Projects: []string{"wiki"}}, "unknown [wiki]"},
		"a built image":           {func(s *shop) { s.resolved = strings.Replace(s.resolved, "image: db,", "image: db, build: .,", 1) }, host.ImageSearch{}, ""},
		"a digest":                {func(s *shop) { s.resolved = strings.Replace(s.resolved, "image: db,", "image: db@sha256:1,", 1) }, host.ImageSearch{}, ""},
		"no registry":             {func(s *shop) { s.isLocal = true }, host.ImageSearch{}, "db is left alone"},
		"an undeployed change":    {func(s *shop) { s.edit("db.env", "B=1") }, host.ImageSearch{}, "its project is not as declared"},
		"a variable of a shell":   {func(s *shop) { s.variables = []string{"B=" + dockertest.Secret} }, host.ImageSearch{}, "db was created with other values of B than"},
		"an unreachable registry": {func(s *shop) { delete(s.registry, "job") }, host.ImageSearch{}, "it needs job from the registry docker.io"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t)
			s.db.Mounts = []docker.Mount{{Kind: "volume", Name: "shop_data", Destination: "/data", Writable: true}}
			s.registry = map[string]string{"web:1": "id-web", "db": "id-new", "job": "id-job"}
			s.accept()
			c.change(s)
			_, w := s.open()
			got := described(w.FindImageUpdates(t.Context(), []string{shopID}, c.search))
			if !strings.Contains(got, c.want) || c.want == "" && got != "" || strings.Contains(got, dockertest.Secret) || s.tags["db"] != "id-db" {
				t.Errorf("got %q, want %q; the tag points at %s", got, c.want, s.tags["db"])
			}
		})
	}
}

func TestAPatchKeepsALocalBuild(t *testing.T) {
	const held, unknown = "the registry does not offer the image id-built", "connection refused"
	for name, c := range map[string]struct {
		isContainerd    bool
		running, tagged string
		pullsLeft       int
		digests         map[string]string
		want            string
	}{
		"a pulled image":        {isContainerd: true, running: "id-db", tagged: "id-db", want: "id-db id-new  $"},
		"a build":               {isContainerd: true, running: "id-built", tagged: "id-built", want: held},
		"a deleted image":       {isContainerd: true, running: "id-old", tagged: "id-old", want: "image id-old"},
		"an undeployed build":   {isContainerd: true, running: "id-db", tagged: "id-built", want: held},
		"an outage":             {isContainerd: true, running: "id-db", tagged: "id-db", pullsLeft: 2, want: unknown},
		"classic, deleted":      {running: "id-old", tagged: "id-old", want: "id-old id-new  $"},
		"classic, undeployed":   {running: "id-db", tagged: "id-built", want: held},
		"classic, after a pull": {running: "id-built", tagged: "id-new", want: held},
		"a planned digest": {isContainerd: true, running: "id-built", tagged: "id-built",
			digests: map[string]string{"db": "db@id-new"}, want: held},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShop(t)
			s.registry = map[string]string{"web:1": "id-web", "db": "id-new", "db@id-db": "id-db", "job": "id-job"}
			s.db.ImageID = c.running
			s.tags["db"] = c.tagged
			s.accept()
			s.isContainerd = c.isContainerd
			s.pullsLeft = c.pullsLeft

			_, w := s.open()
			search := host.ImageSearch{Digests: c.digests}
			got := described(w.FindImageUpdates(t.Context(), []string{shopID}, search)) + "$"
			if !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
			if s.tags["db"] != c.tagged && s.tags["db"] != "id-built" {
				t.Errorf("the tag points at %s", s.tags["db"])
			}
		})
	}
}

func described(found *drift.Images, notes []string, err error) string {
	if err != nil {
		return err.Error()
	}
	for _, u := range found.Updates {
		notes = append(notes, strings.Join([]string{u.Service, u.From.ID, u.To.ID, u.Data, u.HeldBack}, " "))
	}
	for _, why := range []string{found.HeldBack[shopID], found.Down[shopID]} {
		if why != "" {
			notes = append(notes, why)
		}
	}
	if len(found.Unknown) > 0 {
		notes = append(notes, fmt.Sprint("unknown ", found.Unknown))
	}
	return strings.Join(notes, "\n")
}
