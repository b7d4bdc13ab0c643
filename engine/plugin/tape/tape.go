// Package tape records the questions of a check and the replies of the host, and replays them later. So the same check
// can run again on any machine without the host, also with another catalog or other plugins.
//
//	recorder := tape.NewRecorder(querier, resources)
//	... // run the check with recorder as its Querier
//	err := recorder.Tape(header).Write(file)
//
// A tape holds only what the plugins received from the host. It has digests instead of file contents. For secrets it
// records only whether they match, differ or are absent. So a tape may be given to other people.
//
// It must not know what a capability means.
package tape

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Format is the name and version of the tape format; see Write.
const Format = "gyrum-tape/1"

// Header describes the origin of a tape. It also holds the input of the check that does not come from the host's
// replies.
type Header struct {
	Format string `json:"format"`
	// Host is the name of the host in the catalog.
	Host string `json:"host"`
	// Engine is the version of the program that recorded the tape.
	Engine     string    `json:"engine,omitempty"`
	RecordedAt time.Time `json:"recorded_at,omitzero"`
	// Catalog is the catalog that was checked.
	Catalog drift.Catalog `json:"catalog"`
	// Plugins are the modules that asked the questions.
	Plugins []Module `json:"plugins,omitempty"`
	// Only and Skip are the selection of resources for the check.
	Only []string `json:"only,omitempty"`
	Skip []string `json:"skip,omitempty"`
	// Applies, Interrupted and NoPlanHash come from the state folder of the host. Applies is the number of applies that
	// executed an action. Interrupted lists the actions without an outcome. NoPlanHash is the reason why the state
	// folder could not be read.
	Applies     int                 `json:"applies,omitempty"`
	Interrupted []drift.Interrupted `json:"interrupted,omitempty"`
	NoPlanHash  string              `json:"no_plan_hash,omitempty"`
	// Found is the summary of the check's result.
	Found drift.Summary `json:"found"`
}

// Module identifies the two modules of a type by their digests.
type Module struct {
	Type    string `json:"type"`
	Observe string `json:"observe"`
	Apply   string `json:"apply"`
}

// Exchange is one question and its reply.
type Exchange struct {
	// Type is the resource type whose plugin asked the question. It is empty if the engine itself asked.
	Type       string          `json:"type,omitempty"`
	Capability string          `json:"capability"`
	Request    json.RawMessage `json:"request"`
	// About is a digest of the declared fields that the reply depends on. It is set if the request names a resource by
	// its id. An exchange without About is valid for every declared resource.
	About string          `json:"about,omitempty"`
	Reply json.RawMessage `json:"reply"`
}

// Tape holds the exchanges of one check. The exchanges of one type are in the order in which they were made.
type Tape struct {
	Header    Header
	Exchanges []Exchange
}

// records maps the id of a resource to its declaration.
type records map[string]json.RawMessage

func recordsOf(rs []drift.Resource) records {
	out := records{}
	for _, r := range rs {
		out[r.ID] = r.View
	}
	return out
}

// about returns a digest of the declared fields that a reply depends on besides the request. It returns an empty string
// if there are none. It leaves out the fields in without.
func (r records) about(capability string, request []byte, without ...string) string {
	fields := host.Find(capability).DependsOn
	if len(fields) == 0 {
		return ""
	}
	var q struct {
		ID string `json:"id"`
	}
	var declared map[string]json.RawMessage
	if json.Unmarshal(request, &q) != nil || json.Unmarshal(r[q.ID], &declared) != nil {
		return ""
	}
	if slices.Contains(fields, "*") {
		return canonical.Digest(r[q.ID])
	}
	part := map[string]json.RawMessage{}
	for _, name := range fields {
		if raw, ok := declared[name]; ok && !slices.Contains(without, name) {
			part[name] = raw
		}
	}
	raw, err := canonical.Marshal(part)
	if err != nil {
		return ""
	}
	return canonical.Digest(raw)
}

type askerFunc func(ctx context.Context, capability string, request []byte) ([]byte, error)

func (f askerFunc) Ask(ctx context.Context, capability string, request []byte) ([]byte, error) {
	return f(ctx, capability, request)
}
