package release

import "testing"

// TestATagPublishesItsFiles runs the scripts of the release workflow for a release candidate, whose
// version has a tilde. A script takes the place of gh.
func TestATagPublishesItsFiles(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the packages")
	}
	s := newClone(t)
	s.env = append(s.env, "ARCHITECTURES=amd64", "SYSTEMS=linux", "TAG=v1.999.0-rc.1")
	s.run(`cd $W/clone; cp "$SOURCE"/plugins/dist/* plugins/dist
		mkdir .cache; cp "$SOURCE"/.cache/pluginbuild.json .cache
		printf '## 1.999.0~rc.1 (2026-12-20)\n- A new thing.\n## 1.998.0 (2026-12-19)\n- An old thing.\n' >CHANGELOG.md
		git commit -qam version; git tag $TAG $(packaging/module-commit $TAG)
		mkdir $W/bin; printf '#!/bin/sh\necho "gh $*"; cat\n' >$W/bin/gh; chmod +x $W/bin/gh`)

	s.run(`cd $W/clone; fails packaging/assets v1.999.0`, "this commit has the version 1.999.0~rc.1")
	s.run(`cd $W/clone; git tag -f $TAG HEAD; fails packaging/assets $TAG`, "not the Go module of these sources")
	s.run(`cd $W/clone; git tag -f $TAG $(packaging/module-commit $TAG)
		packaging/assets $TAG; packaging/try-archive lint dist`, "gyrum 1.999.0~rc.1\n")

	const publish = `cd $W/clone; PATH=$W/bin:$PATH; `
	s.run(publish+`packaging/publish $TAG dist | tee $W/published; fails grep old $W/published`,
		"gh release create v1.999.0-rc.1 --verify-tag", "--prerelease=true", "- A new thing.", " SHA256SUMS ",
		"/gyrum_1.999.0.rc.1_amd64.deb", "/gyrum-hub_1.999.0.rc.1_amd64.deb", "/gyrum_1.999.0.rc.1_linux_amd64.tar.gz")
	s.run(publish+`fails packaging/publish v1.999.0 dist`, "dist has another version")
	s.run(publish+`echo >>dist/gyrum_1.999.0.rc.1_amd64.deb; fails packaging/publish $TAG dist`, "FAILED")
}
