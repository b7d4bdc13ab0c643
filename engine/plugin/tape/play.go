package tape

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"
	"sync"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// NotOnTape is the code of the error reply to a question that is not on the tape. In this case the state of the
// resource is unknown. It must not be treated as absent. The text of the error also begins with this code.
const NotOnTape = "not-on-tape"

// Unknown reports whether the state of an item's resource is unknown because the tape does not have the necessary
// replies.
func Unknown(it drift.Item) bool {
	return strings.Contains(it.Reason.Text, NotOnTape+": ") || strings.Contains(it.Blocked, NotOnTape+": ")
}

// Player answers questions from a tape. If a type asked the same question several times, Player returns the replies in
// their order and then repeats the last one. If only another type asked the question, Player returns the reply to that
// type. For all other questions it returns an error reply with the code NotOnTape.
type Player struct {
	records records
	// uncovered has the declarations that differ if a pattern for files stands for no mount.
	uncovered records
	// changes are those that the recorder of the tape did not know.
	changes []change
	// rotated has a changed secret for each resource that uses one.
	rotated map[string]string
	// ambiguous has the replies that replace the recorded ones, by request.
	ambiguous map[string][]byte

	mu sync.Mutex
	// replies holds the replies by question. Each reply is also stored under the same question without a type.
	replies map[question][]json.RawMessage
	// others holds the recorded questions without their type and the field about.
	others map[question]bool
	missed int
}

type question struct{ typ, capability, request, about string }

// Player returns a Player that answers the questions of a check of the resources rs.
func (t *Tape) Player(rs []drift.Resource) *Player {
	p := &Player{records: recordsOf(rs), changes: t.changesSince(), rotated: t.rotated(rs), replies: map[question][]json.RawMessage{}, others: map[question]bool{}}
	p.uncovered = withoutCoveredMounts(rs)
	p.ambiguous = t.ambiguousKeeps(rs)
	for _, e := range t.Exchanges {
		q := question{e.Type, e.Capability, string(e.Request), e.About}
		p.replies[q] = append(p.replies[q], e.Reply)
		if q.typ != "" {
			q.typ = ""
			p.replies[q] = append(p.replies[q], e.Reply)
		}
		q.about = ""
		p.others[q] = true
	}
	return p
}

// For returns the Querier of one resource type.
func (p *Player) For(typ string) host.Querier {
	return askerFunc(func(_ context.Context, capability string, request []byte) ([]byte, error) {
		return p.reply(question{typ, capability, string(request), p.records.about(capability, request)}), nil
	})
}

// Ask answers a question of the engine itself, which belongs to no type.
func (p *Player) Ask(ctx context.Context, capability string, request []byte) ([]byte, error) {
	return p.For("").Ask(ctx, capability, request)
}

func (p *Player) reply(q question) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	if ref := p.rotatedFor(q); ref != "" {
		return p.miss(fmt.Sprintf("%s: %s has changed since the recording; record a tape with this catalog", NotOnTape, ref))
	}
	if reply := p.ambiguous[q.request]; reply != nil {
		return reply
	}
	if reply := p.find(q); reply != nil {
		return reply
	}
	if reply := p.findEarlier(q); reply != nil {
		return reply
	}
	text := fmt.Sprintf("%s: %s of %.200s was not recorded; record a tape with this catalog and these plugins", NotOnTape, q.capability, q.request)
	if p.others[question{"", q.capability, q.request, ""}] {
		text = fmt.Sprintf("%s: %s of %.200s was recorded when something else was declared of it; record a tape with this catalog", NotOnTape, q.capability, q.request)
	}
	return p.miss(text)
}

// miss counts a question that the tape cannot answer, and returns the error reply.
func (p *Player) miss(text string) []byte {
	p.missed++
	said, _ := json.Marshal(text)
	return []byte(`{"error":{"code":"` + NotOnTape + `","text":` + string(said) + `}}`)
}

// find returns the reply to exactly this question, or a reply that is valid for every declared resource. It returns nil
// if there is none.
func (p *Player) find(q question) json.RawMessage {
	for _, about := range []string{q.about, ""} {
		for _, typ := range []string{q.typ, ""} {
			key := question{typ, q.capability, q.request, about}
			replies := p.replies[key]
			if len(replies) > 1 && typ == q.typ {
				p.replies[key] = replies[1:]
			}
			if len(replies) > 0 {
				return replies[0]
			}
		}
	}
	return nil
}

// Resolve returns a path in which the symlinks among the parent folders are resolved. It returns an error if the tape
// does not have the answer.
func (p *Player) Resolve(name string) (string, error) {
	request, err := canonical.Marshal(folder{path.Dir(name)})
	if err != nil {
		return "", err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	raw := p.find(question{"", resolving, string(request), ""})
	if raw == nil {
		return "", fmt.Errorf("%s: where %s leads was not recorded", NotOnTape, path.Dir(name))
	}
	var reply resolved
	switch err := json.Unmarshal(raw, &reply); {
	case err != nil:
		return "", err
	case reply.Error != "":
		return "", errors.New(reply.Error)
	}
	return path.Join(reply.Folder, path.Base(name)), nil
}

// Missed returns the number of questions that the tape could not answer.
func (p *Player) Missed() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.missed
}
