package catalog

import (
	"fmt"
	"path"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/manifest/schema"
)

// File is the content that the catalog declares for one file of a host.
type File struct {
	Content []byte
	// HasSecrets is set if Content has placeholders, which the host replaces with secrets.
	HasSecrets bool
	// IsWrittenOnce is set if the host keeps the content of a file that exists.
	IsWrittenOnce bool
}

// File returns what the host gets at an absolute path. It reads no secret.
func (p *HostPlan) File(name string) (File, error) {
	name = path.Clean(name)
	var withoutContent *drift.Resource
	var others []string
	for i := range p.Resources {
		res := &p.Resources[i]
		isWhole := res.Content != nil && !declares.Part(res) && !declares.Absent(res)
		switch at := declares.Path(res); {
		case at == name && isWhole:
			return fileOf(res)
		case at == name:
			withoutContent = res
		case isWhole:
			others = append(others, at)
		}
	}

	if res := withoutContent; res != nil {
		return File{}, fmt.Errorf("%s (%s) %s; gyrum render %s %s prints the declaration",
			res.ID, res.Pos, whyNoContent(res), p.Host, res.Role)
	}
	hint := schema.DidYouMean(name, others)
	if hint == "" {
		hint = "gyrum render " + p.Host + " prints what it has"
	}
	return File{}, fmt.Errorf("no resource of the host %s has the path %s; %s", p.Host, name, hint)
}

// whyNoContent says why the catalog does not have the bytes at the path of a resource.
func whyNoContent(res *drift.Resource) string {
	_, isSecret := res.Secrets["content"]
	switch {
	case declares.Absent(res):
		return "is declared absent"
	case isSecret:
		return "has a secret as its content, which is never printed"
	case declares.Part(res):
		return "declares only a part of the file"
	}
	return "has no content, source or template"
}

func fileOf(res *drift.Resource) (File, error) {
	content, err := res.Content.Open()
	file := File{Content: content, IsWrittenOnce: res.Enables("once")}
	if err != nil || !declares.Placeholders(res) {
		return file, err
	}

	// The host also turns $${secret:NAME} into the literal text ${secret:NAME}.
	template, err := placeholder.Parse(string(content))
	if err != nil {
		return File{}, fmt.Errorf("%s: %w", res.ID, err)
	}
	file.Content = nil
	for _, use := range template.Uses {
		name := use.Name
		if use.Filter != "" {
			name += "|" + use.Filter
		}
		file.Content = fmt.Appendf(file.Content, "%s${secret:%s}", use.Before, name)
	}
	file.Content = append(file.Content, template.Rest...)
	file.HasSecrets = len(template.Uses) > 0
	return file, nil
}
