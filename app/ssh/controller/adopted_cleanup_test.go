package controller_test

import (
	"testing"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
)

func TestOneHostWithTheAdoptedResourceIsEnough(t *testing.T) {
	withFleet(t, func(f *fleet) {
		const file = "/srv/old"
		named := func(id string) flag { return func(o *options) { o.Adopted = []string{id} } }
		for _, h := range f.hosts {
			h.FS.AddFile(file, "old", 0o644)
		}

		f.declare(changetest.File(file, "old"))
		e, err := engine.Open(f.hosts["a"].Runner(f.catalog, change.ViaSSH).Config)
		f.must(err)
		f.must(e.RecordAdopted(f.t.Context(), []string{"file:" + file}))
		e.Close()
		f.cleanup(named("file:"+file)).want(drift.ExitUsage, "the catalog still declares it").changed("")

		f.declare(changetest.Site(changetest.Working))
		f.cleanup(named("file:/srv/odl")).want(drift.ExitUsage, "no resource with this id was adopted").changed("")
		f.cleanup(named("file:"+file)).want(drift.ExitOK, "has no effect on this host").changed("a")
		f.wantContents(file, "", "old")
	})
}
