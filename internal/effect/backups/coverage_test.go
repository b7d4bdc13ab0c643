package backups

import (
	"os"
	"path"
	"strings"
	"testing"
)

func TestAnAnonymousVolumeIsNeverCovered(t *testing.T) {
	const volumes = "/var/lib/docker/volumes/"
	named, anonymous := volumes+"shop_queue/_data", volumes+strings.Repeat("b3", 32)+"/_data"
	root := t.TempDir()
	for _, dir := range []string{named, anonymous} {
		if err := os.MkdirAll(root+dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}

	for _, paths := range [][]string{{volumes}, {named, anonymous}} {
		b := Cover(root, []Declared{{Paths: paths}})
		if !b.Covers(named+"/a") || b.Covers(anonymous) || b.Covers(anonymous+"/a") {
			t.Errorf("%q must cover only the named volume", paths)
		}
		if gap := b.Gap(anonymous); !strings.Contains(gap, "give it a name") {
			t.Errorf("the advice is %q", gap)
		}
	}
}

func TestEachContainerIsJudgedByItsOwnDumps(t *testing.T) {
	root := t.TempDir()
	for _, dir := range []string{"/links", "/shop", "/wiki", "/dumps/shop/a", "/dumps/wiki/a.gz", "/dumps/retired/a"} {
		if err := os.MkdirAll(root+dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for link, target := range map[string]string{
		"shop.data": "../shop", "shop.service": "../dumps/shop",
		"wiki.data": "../wiki", "wiki.service": "../dumps/wiki",
	} {
		if err := os.Symlink(target, root+"/links/"+link); err != nil {
			t.Fatal(err)
		}
	}

	b := Cover(root, []Declared{
		{Paths: []string{"/links/*.data"}, DumpedTo: "/dumps"},
		{Paths: []string{"/links/*.service"}, Exclude: []string{"*.gz"}},
	})
	for name, want := range map[string]bool{"/shop": true, "/wiki": false, "/dumps/retired": false} {
		if b.Covers(name) != want {
			t.Errorf("%s should be covered: %v", name, want)
		}
	}
}

func TestExcludesMatchAsInRestic(t *testing.T) {
	for pattern, want := range map[string]bool{
		"cache": true, "ache": false, "*.tmp": true, "www/*/cache": true, "/www": false, "/srv/*/cache": false, "/srv/**/cache": true,
		"/srv/www/": true, "/srv/www/a/cache/x.tmp/more": false, "x.tm?": true, "/": true, "sftp:host:/srv": false,
	} {
		if got := matchesExclude(pattern, "/srv/www/a/cache/x.tmp"); got != want {
			t.Errorf("%s: got %v", pattern, got)
		}
	}
}

func FuzzExclude(f *testing.F) {
	f.Add("a/**/b*", "a/x/y/bc")
	f.Fuzz(func(t *testing.T, pattern, name string) {
		name = path.Join("/", name, "x")
		if matchesExclude(pattern, name) && !matchesExclude(pattern, name+"/below") {
			t.Errorf("%q excludes %q, but not what is in it", pattern, name)
		}
	})
}
