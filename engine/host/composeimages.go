package host

import (
	"context"

	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/drift"
)

// ImageSearch restricts FindImageUpdates.
type ImageSearch struct {
	// Projects, unless empty, has the names, directories or ids of the only projects to look at.
	Projects []string
	// Digests, unless nil, has the only images to look at, each with the digest that stands for its tag.
	Digests map[string]string
}

// FindImageUpdates returns the services of some Compose projects whose tags have moved, and notes on those that it cannot look up. It
// pulls the images, and changes no container.
func (w *Writer) FindImageUpdates(ctx context.Context, ids []string, q ImageSearch) (found *drift.Images, notes []string, err error) {
	var projects []*drift.Resource
	for _, id := range ids {
		res, err := w.r.resource(id)
		if err != nil {
			return nil, nil, err
		}
		projects = append(projects, res)
	}
	search := compose.Search{Projects: q.Projects, Digests: q.Digests}
	return search.Run(ctx, liveWriter{liveReader{w.r}, w}, projects)
}

// UpdateImages recreates some services of a Compose project with other images. It returns a clause that names what it has brought up.
func (w *Writer) UpdateImages(ctx context.Context, id string, updates []drift.ImageUpdate) (string, error) {
	res, err := w.r.resource(id)
	if err != nil {
		return "", err
	}
	return compose.Update(ctx, liveWriter{liveReader{w.r}, w}, res, updates)
}
