package host

import "context"

// Querier answers capabilities of the read side. Request and reply are canonical JSON objects.
//
// The reply may be {"error":{"code","text"}}: the host could not answer, which never means "absent". A Go error means
// that the request itself was invalid (an unknown capability or a malformed request). The caller then treats the
// plugin as broken.
type Querier interface {
	Ask(ctx context.Context, capability string, request []byte) (reply []byte, err error)
}

// Mutator performs capabilities of the write side, in the same format. An {"error":…} reply means that the effect
// failed.
type Mutator interface {
	Do(ctx context.Context, capability string, request []byte) (reply []byte, err error)
}

type pathRequest struct {
	Path string `json:"path"`
}

type idRequest struct {
	ID string `json:"id"`
}

type nameRequest struct {
	Name string `json:"name"`
}

// fillNil makes empty lists of those that are nil, since a reply has [] for them and not null.
func fillNil(lists ...*[]string) {
	for _, list := range lists {
		if *list == nil {
			*list = []string{}
		}
	}
}
