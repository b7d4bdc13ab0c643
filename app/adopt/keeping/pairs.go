package keeping

import (
	"slices"

	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/certfile"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/system/services"
)

// pairCertificates sets With in the edits of certificates and keys, from the report of their check.
func pairCertificates(e *engine.Engine, report *drift.Report, edits []manualedit.Edit) {
	pairOf := map[string]string{}
	files := map[string][]string{}
	for _, item := range report.Items {
		res, _ := e.Resource(item.Resource.ID)
		if item.Action.Verb != drift.Write || res.Type != "file" {
			continue
		}
		pair := certfile.Pair(services.Disk("/").Read(res.Text("path")))
		if pair != "" {
			pairOf[res.ID] = pair
			files[pair] = append(files[pair], res.ID)
		}
	}

	for i, edit := range edits {
		isItself := func(id string) bool { return id == edit.Resource }
		edits[i].With = slices.DeleteFunc(slices.Clone(files[pairOf[edit.Resource]]), isItself)
	}
}

// keepPairs is Catalog.Keep, but keeps a certificate and its key together, or neither.
func keepPairs(c *engine.Catalog, request manualedit.Request) (*manualedit.Patch, error) {
	for {
		patch, err := c.Keep(request)
		if err != nil {
			return nil, err
		}

		isWhole := true
		for i, edit := range request.Edits {
			for _, other := range edit.With {
				if slices.Contains(patch.Kept, edit.Resource) && !slices.Contains(patch.Kept, other) {
					request.Edits[i].Refusal = "a certificate and its key are kept only together; add " + other
					isWhole = false
				}
			}
		}
		if isWhole {
			return patch, nil
		}
	}
}
