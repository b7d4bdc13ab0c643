package discover

import "gyrum.ai/internal/manifest/placeholder"

// escapePlaceholders keeps text that only looks like the placeholder of a secret, which a strict catalog would refuse.
func (r *Role) escapePlaceholders() {
	literal := func(text string) bool { return len(text) < placeholder.MaxTemplate/2 && placeholder.Find(text) != "" }
	quoted := map[string]bool{} // resources can share a source
	var all []*Resource
	for i := range r.Resources {
		all = append(all, &r.Resources[i])
	}
	for i := range r.revealed {
		if !r.revealed[i].isTemplate {
			all = append(all, &r.revealed[i].resource)
		}
	}
	for _, x := range all {
		if x.Type != "file" && x.Type != "line" || x.Value("secrets") != nil || x.Text("state") == "absent" {
			continue
		}
		source := x.Text("source")
		if text := string(r.Files[source]); literal(text) {
			r.Files[source], quoted[source] = []byte(placeholder.Quote(text)), true
		}
		escaped := quoted[source]
		for _, field := range []string{"content", "line", "block"} {
			if literal(x.Text(field)) {
				x.Set(field, placeholder.Quote(x.Text(field)))
				escaped = true
			}
		}
		if escaped {
			x.Set("secrets", map[string]any{})
		}
	}
}
